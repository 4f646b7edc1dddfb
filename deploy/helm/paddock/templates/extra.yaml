{{- include "paddock.normalize" . -}}
{{- range .Values.extraDeploy }}
---
{{ include "paddock.render" (list $ .) }}
{{- end }}
