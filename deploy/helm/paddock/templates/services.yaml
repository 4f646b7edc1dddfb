{{- $v := .Values -}}
{{- range $component, $suffix := dict "zookeeper" "" "observer" "-observer" }}
{{- if or (not $suffix) $v.observers.replicaCount }}
{{- range $headless := list false true }}
---
apiVersion: v1
kind: Service
{{- if $headless }}
{{ include "paddock.metadata" (dict "root" $ "suffix" (print $suffix "-headless") "component" $component "annotations" $v.service.headless.annotations) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no server is ready before it has found the others
{{- else }}
{{ include "paddock.metadata" (dict "root" $ "suffix" $suffix "component" $component "annotations" $v.service.annotations) }}
spec:
  type: {{ $v.service.type }}
{{- end }}
  selector:
    {{- include "paddock.selector" (list $ $component) | nindent 4 }}
  ports:
    {{- if not $v.service.disableBaseClientPort }}
    - {name: tcp-client, port: {{ $v.service.ports.client }}, targetPort: client}
    {{- end }}
    {{- if $v.tls.client.enabled }}
    - {name: tcp-client-tls, port: {{ $v.service.ports.tls }}, targetPort: client-tls}
    {{- end }}
    {{- if $headless }}
    - {name: tcp-follower, port: {{ $v.service.ports.follower }}, targetPort: follower}
    - {name: tcp-election, port: {{ $v.service.ports.election }}, targetPort: election}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
