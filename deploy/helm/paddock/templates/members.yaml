{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $plan := include "paddock.plan" . | fromJson -}}
{{- $operator := include "paddock.secret" (list . $v.admin.existingSecret "-admin") -}}
# What the next upgrade or rollback needs to know of this revision.
apiVersion: v1
kind: ConfigMap
{{ include "paddock.metadata" (dict "root" . "suffix" "-members") }}
data:
  voters: "{{ $plan.size }}"
  observers: "{{ len $plan.observers }}"
  minServerId: "{{ $v.minServerId }}"
  found: "{{ $plan.found }}"
  inherited: "{{ $plan.inherited }}"
  admins: {{ include "paddock.addresses" (list $plan.voters $v.containerPorts.adminServer) }}
  operator: {{ $operator }}
  clientAuth: "{{ $v.auth.client.enabled | default false }}"
  clientTLS: "{{ $v.tls.client.enabled | default false }}"
  {{- range $kind, $step := include "paddock.keys" (list . $plan) | fromJson | include "paddock.steps" | fromYaml }}
  {{ $kind }}: "{{ $step }}"
  {{- end }}
---
{{- /*
A rollback runs the hook that was stored with its target, so every revision has one.
An upgrade runs it to shrink. It also runs it in a healthy ensemble, where it brings back the members
that an abandoned upgrade has removed. Otherwise it must not wait for a leader: it may be the repair.
*/}}
{{- $shrinks := or (lt (int $plan.size) (int $plan.present.voters)) (lt (len $plan.observers) (int $plan.present.observers)) }}
{{- $healthy := and $plan.whole (not $plan.oldSize) (eq (get $plan.present "operator") $operator) }}
{{- $blind := and .Release.IsInstall (not $plan.found) }}
{{- $ids := list }}
{{- range concat $plan.voters $plan.observers }}{{ $ids = append $ids .id }}{{ end }}
# Members go before their pods, or those that stay could be no quorum.
apiVersion: batch/v1
kind: Job
{{ include "paddock.metadata" (dict "root" . "suffix" "-members" "component" "members" "annotations" (dict
    "helm.sh/hook" (or $shrinks $healthy $blind | ternary "pre-upgrade,pre-rollback" "pre-rollback")
    "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded"
    "helm.sh/hook-output-log-policy" "hook-failed")) }}
spec:
  backoffLimit: 1
  template:
    metadata:
      labels: {{ merge (include "paddock.selector" (list . "members") | fromYaml) $v.commonLabels | toJson }}
    spec:
      restartPolicy: Never
      {{- include "paddock.pod" . | nindent 6 }}
      containers:
        - name: keep-members
          {{- include "paddock.container" . | nindent 10 }}
          args:
            - admin
            - keep-members
            - {{ join "," $ids | quote }}
            - --admin=$(ADMINS)
            - --auth=digest:operator:$(PASSWORD)
            - --timeout={{ $v.members.timeout }}
          env:
            # The hook runs first, so this is still the list of the revision that runs.
            - name: ADMINS
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-members, key: admins}
            {{- include "paddock.secretVariable" (list . $v.admin.existingSecret "-admin" "operator-password" "PASSWORD") | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {cpu: 500m, memory: 128Mi}
