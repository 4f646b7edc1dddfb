{{- /*
Servers change their members by themselves. This file is for those that cannot: they have no Role.

The Job NAME-members runs before Helm applies the objects, and then only removes members. It runs again after that, and
then brings back those that an unfinished shrink has removed. It is one object, so each run ends a Job that an earlier
command has left.

A rollback runs the hooks that were stored with its target, so every revision without a Role has them.
An upgrade without a leader may be the repair, so it waits for one only if members may be missing.
*/ -}}
{{- include "paddock.normalize" . -}}
{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $namespace := .Release.Namespace -}}
{{- $plan := include "paddock.plan" . | fromJson -}}
{{- $present := $plan.present -}}
{{- $steady := and $present (not (include "paddock.takesOver" (list . $plan))) -}}
{{- $answers := and $steady $plan.serves (eq $present.operator (include "paddock.secret" (list . $v.admin.existingSecret "-admin"))) -}}
{{- $shrinks := or (lt (int $plan.size) (int $present.voters)) (lt (len $plan.observers) (int $present.observers)) -}}
{{- $grows := or (gt (int $plan.size) (int $present.voters)) (gt (len $plan.observers) (int $present.observers)) -}}
{{- $blind := and .Release.IsInstall (not $plan.found) -}}

{{- $isRender := include "paddock.isRender" . -}}
{{- $lastPod := lookup "v1" "Pod" $namespace (print $name "-0") -}}
{{- /* Pods of an earlier account lose the Role as soon as Helm applies the objects. */ -}}
{{- $account := include "paddock.serviceAccount" . -}}
{{- $oldest := $present -}}
{{- if and $steady $lastPod }}{{ $oldest = include "paddock.running" $lastPod | fromYaml }}{{ end -}}
{{- $resizes := and $present.resizes $oldest.resizes (eq $present.account $account) (eq $oldest.account $account) -}}
{{- if and (not $plan.parked) (or (not $v.members.record) (and $shrinks (not $resizes))) -}}

{{- /* The last command was an installation or a successful upgrade, and has left no Job. */ -}}
{{- $last := sub .Release.Revision 1 -}}
{{- $record := lookup "v1" "Secret" $namespace (printf "sh.helm.release.v1.%s.v%d" .Release.Name $last) -}}
{{- $finished := and (eq (int64 $present.revision) $last) (or (eq $last 1) (eq (dig "metadata" "labels" "status" "" $record) "deployed"))
    (not (lookup "batch/v1" "Job" $namespace (print $name "-members"))) -}}

{{- $before := list "pre-rollback" -}}
{{- $after := list "post-rollback" -}}
{{- /* In a healthy release, the first run shows that the image starts before any server gets it. */ -}}
{{- if or $blind $shrinks (and $answers $plan.whole) }}{{ $before = append $before "pre-upgrade" }}{{ end -}}
{{- /* A healthy ensemble grows by itself, and that may take long. */ -}}
{{- if or $blind (and $steady (or (not $finished) ($grows | ternary (not $plan.whole) $answers))) }}{{ $after = append $after "post-upgrade" }}{{ end -}}
{{- /* The claims of an earlier release have its members. */ -}}
{{- if and .Release.IsInstall (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-0" $name)) -}}
  {{- $after = append $after "post-install" -}}
{{- end -}}

{{- /*
These ConfigMaps exist while their hooks run, and tell the Job which run it is. The second overrules a first that
an interrupted Helm has left. A tool that renders the chart without the cluster keeps its hooks to the end, so it gets no second.
*/ -}}
{{- $phases := list (list "-after" $after true) -}}
{{- if not $isRender }}{{ $phases = append $phases (list "-before" (list "pre-install" "pre-upgrade" "pre-rollback") false) }}{{ end -}}
{{- range $phases }}
apiVersion: v1
kind: ConfigMap
{{ include "paddock.metadata" (dict "root" $ "suffix" (first .) "component" "members" "annotations" (dict
    "helm.sh/hook" (index . 1 | join ",") "helm.sh/hook-weight" "-1"
    "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed")) }}
data:
  PADDOCK_KEEP_WAIT: "{{ last . }}"
---
{{- end }}
# Members go before their pods, or those that stay could be no quorum.
{{- $pod := include "paddock.membersPod" (list . $plan $phases) }}
{{- $job := print $name "-members" }}
{{- if $isRender }}{{ $job = include "paddock.jobName" (list $job $pod) }}{{ end }}
apiVersion: batch/v1
kind: Job
{{ include "paddock.metadata" (dict "root" . "name" $job "component" "members" "annotations" (dict
    "helm.sh/hook" (concat $before $after | join ",")
    "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded"
    "helm.sh/hook-output-log-policy" "hook-failed")) }}
spec:
  backoffLimit: 1
  template:
    {{- $pod | nindent 4 }}
{{- end }}

{{- /* (list $ PLAN PHASES) */ -}}
{{- define "paddock.membersPod" -}}
{{- $ := first . -}}
{{- $v := $.Values -}}
{{- $name := include "paddock.fullname" $ -}}
{{- $plan := index . 1 -}}
metadata:
  {{- include "paddock.podMetadata" (list $ "members" dict) | nindent 2 }}
spec:
  restartPolicy: Never
  {{- include "paddock.pod" $ | nindent 2 }}
  containers:
    - name: keep-members
      {{- include "paddock.container" $ | nindent 6 }}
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
        {{- include "paddock.secretVariable" (list $ $v.admin.existingSecret "-admin" "operator-password" "PASSWORD") | nindent 8 }}
      envFrom:
        {{- range last . }}
        - configMapRef: {name: {{ $name }}{{ first . }}, optional: true}
        {{- end }}
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {cpu: 500m, memory: 128Mi}
{{- end }}
