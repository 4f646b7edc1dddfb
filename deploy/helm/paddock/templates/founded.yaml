{{- $plan := include "paddock.plan" . | fromJson -}}
{{- if $plan.record -}}
{{- $name := print (include "paddock.fullname" .) "-founded" -}}
# The servers add the key "founded". The chart never writes it, so upgrades and rollbacks leave it alone.
apiVersion: v1
kind: ConfigMap
{{ include "paddock.metadata" (dict "root" . "name" $name) }}
{{- if $plan.found }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "paddock.metadata" (dict "root" . "name" $name) }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "paddock.metadata" (dict "root" . "name" $name) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "paddock.serviceAccount" . }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
{{- end }}
