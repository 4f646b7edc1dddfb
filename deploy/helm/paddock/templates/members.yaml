{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $plan := include "paddock.plan" . | fromJson -}}
{{- $operator := include "paddock.secret" (list . $v.admin.existingSecret "-admin") -}}
{{- $applied := printf "applied-%s" (list .Release.Revision .Chart.Version $v | toJson | sha256sum | trunc 8) -}}
# What the next upgrade or rollback needs to know of this revision.
apiVersion: v1
kind: ConfigMap
{{ include "paddock.metadata" (dict "root" . "suffix" "-members") }}
data:
  revision: "{{ .Release.Revision }}"
  {{ $applied }}: "true"
  voters: "{{ $plan.size }}"
  observers: "{{ len $plan.observers }}"
  minServerId: "{{ $v.minServerId }}"
  found: "{{ $plan.found }}"
  inherited: "{{ $plan.inherited }}"
  candidates: {{ include "paddock.ids" $plan.candidates | quote }}
  admins: {{ include "paddock.addresses" (list $plan.candidates $v.containerPorts.adminServer) }}
  operator: {{ $operator }}
  allowExternal: "{{ ne (toString $v.networkPolicy.allowExternal) "false" | or (not $v.networkPolicy.enabled) }}"
  clientAuth: "{{ $v.auth.client.enabled | default false }}"
  clientTLS: "{{ $v.tls.client.enabled | default false }}"
  {{- range $kind, $step := include "paddock.keys" (list . $plan) | fromJson | include "paddock.steps" | fromYaml }}
  {{ $kind }}: "{{ $step }}"
  {{- end }}
---
{{- /*
The Job runs before Helm applies the objects, to remove members. It runs after that, to bring back those that
an unfinished shrink has removed. It is one object, so each run ends a Job that an earlier command has left.

A rollback runs the hook that was stored with its target, so every revision has one.
An upgrade without a leader may be the repair, so it waits for one only if members may be missing.
*/}}
{{- $present := $plan.present }}
{{- $steady := and $present (not (include "paddock.takesOver" (list . $plan))) }}
{{- $answers := and $steady $plan.serves (eq $present.operator $operator) }}
{{- $shrinks := or (lt (int $plan.size) (int $present.voters)) (lt (len $plan.observers) (int $present.observers)) }}
{{- $grows := or (gt (int $plan.size) (int $present.voters)) (gt (len $plan.observers) (int $present.observers)) }}
{{- $blind := and .Release.IsInstall (not $plan.found) }}
{{- /* The last command was an installation, or an upgrade that Helm has recorded as a success. */}}
{{- $last := sub .Release.Revision 1 }}
{{- $record := lookup "v1" "Secret" .Release.Namespace (printf "sh.helm.release.v1.%s.v%d" .Release.Name $last) }}
{{- $finished := and (eq (int64 $present.revision) $last) (or (eq $last 1) (eq (dig "metadata" "labels" "status" "" $record) "deployed")) }}
{{- $events := list "pre-rollback" "post-rollback" }}
{{- if or $blind $shrinks (and $answers $plan.whole) }}{{ $events = append $events "pre-upgrade" }}{{ end }}
{{- if or $blind (and $steady (or (not $finished) (and (not $plan.whole) (or $answers $grows)))) }}{{ $events = append $events "post-upgrade" }}{{ end }}
# Members go before their pods, or those that stay could be no quorum.
apiVersion: batch/v1
kind: Job
{{ include "paddock.metadata" (dict "root" . "suffix" "-members" "component" "members" "annotations" (dict
    "helm.sh/hook" (join "," $events)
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
            - {{ concat $plan.voters $plan.observers | include "paddock.ids" | quote }}
            - --admin=$(ADMINS)
            - --auth=digest:operator:$(PASSWORD)
            - --timeout={{ $v.members.timeout }}
          env:
            # Until Helm applies the objects, the ConfigMap is that of the revision that runs.
            - name: ADMINS
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-members, key: admins}
            - name: PADDOCK_KEEP_VOTERS
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-members, key: candidates, optional: true}
            - name: PADDOCK_KEEP_WAIT
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-members, key: {{ $applied }}, optional: true}
            {{- include "paddock.secretVariable" (list . $v.admin.existingSecret "-admin" "operator-password" "PASSWORD") | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {cpu: 500m, memory: 128Mi}
