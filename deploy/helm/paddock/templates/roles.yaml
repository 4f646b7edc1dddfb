{{- include "paddock.normalize" . -}}
{{- $plan := include "paddock.plan" . | fromJson -}}
{{- $set := include "paddock.fullname" . -}}
{{- $name := print $set "-founded" -}}
{{- if $plan.record }}
# The servers add the key "founded". The chart never writes it, so upgrades and rollbacks leave it alone.
apiVersion: v1
kind: ConfigMap
{{ include "paddock.metadata" (dict "root" . "name" $name) }}
{{- end }}
{{- if .Values.members.record }}
{{- $pods := list }}
{{- range concat $plan.voters $plan.observers }}{{ $pods = splitList "." .host | first | append $pods }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "paddock.metadata" (dict "root" . "name" $name) }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $set }}, {{ $set }}-observer], verbs: [get]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [get, delete]}
  {{- if and $plan.record $plan.found }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [patch]}
  {{- end }}
---
{{ include "paddock.roleBinding" (list . $name (include "paddock.serviceAccount" .)) }}
{{- end }}
