{{- include "paddock.normalize" . -}}
{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $plan := include "paddock.plan" . | fromJson -}}
{{- $operator := include "paddock.secret" (list . $v.admin.existingSecret "-admin") -}}
# What the next upgrade or rollback needs to know of this revision.
apiVersion: v1
kind: ConfigMap
{{ include "paddock.metadata" (dict "root" . "suffix" "-members") }}
data:
  revision: "{{ .Release.Revision }}"
  voters: "{{ $plan.size }}"
  observers: "{{ len $plan.observers }}"
  found: "{{ $plan.found }}"
  inherited: "{{ $plan.inherited }}"
  {{- with $plan.oldResources }}
  oldResources: {{ quote . }}
  {{- end }}
  candidates: {{ include "paddock.ids" $plan.candidates | quote }}
  admins: {{ include "paddock.addresses" (list $plan.candidates $v.containerPorts.adminServer) }}
  operator: {{ $operator }}
  allowExternal: "{{ ne (toString $v.networkPolicy.allowExternal) "false" | or (not $v.networkPolicy.enabled) }}"
  clientAuth: "{{ $v.auth.client.enabled | default false }}"
  clientTLS: "{{ $v.tls.client.enabled | default false }}"
  {{- range $kind, $step := include "paddock.keys" (list . $plan) | fromJson | include "paddock.steps" | fromYaml }}
  {{ $kind }}: "{{ $step }}"
  {{- end }}
