{{- include "paddock.normalize" . -}}
{{- $v := .Values -}}
{{- $external := ne $v.service.type "ClusterIP" -}}
{{- $balanced := eq $v.service.type "LoadBalancer" -}}
{{- range $component, $suffix := dict "zookeeper" "" "observer" "-observer" }}
{{- if or (not $suffix) $v.observers.replicaCount }}
{{- range $headless := list false true }}
---
apiVersion: v1
kind: Service
{{- if $headless }}
{{ include "paddock.metadata" (dict "root" $ "name" (and (not $suffix) (include "paddock.headless" $)) "suffix" "-observer-headless" "component" $component "annotations" $v.service.headless.annotations) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no server is ready before it has found the others
{{- else }}
{{ include "paddock.metadata" (dict "root" $ "suffix" $suffix "component" $component "annotations" $v.service.annotations) }}
spec:
  type: {{ $v.service.type }}
  {{- $fields := list "sessionAffinity" "sessionAffinityConfig" }}
  {{- if $external }}{{ $fields = append $fields "externalTrafficPolicy" }}{{ end }}
  {{- if $balanced }}{{ $fields = concat $fields (list "loadBalancerClass" "loadBalancerSourceRanges") }}{{ end }}
  {{- /* An address or a node port belongs to one Service, which is that of the voters. */}}
  {{- if not $suffix }}{{ $fields = concat $fields (list "clusterIP") ($balanced | ternary (list "loadBalancerIP") list) }}{{ end }}
  {{- include "paddock.fields" (concat (list $ $v.service) $fields) | indent 2 }}
{{- end }}
  selector:
    {{- include "paddock.selector" (list $ $component) | nindent 4 }}
  ports:
    {{- $main := not (or $headless $suffix) }}
    {{- $nodePorts := and $main $external | ternary $v.service.nodePorts dict }}
    {{- if not $v.service.disableBaseClientPort }}
    - {name: tcp-client, port: {{ $v.service.ports.client }}, targetPort: client{{ with $nodePorts.client }}, nodePort: {{ . }}{{ end }}}
    {{- end }}
    {{- if $v.tls.client.enabled }}
    - {name: tcp-client-tls, port: {{ $v.service.ports.tls }}, targetPort: client-tls{{ with $nodePorts.tls }}, nodePort: {{ . }}{{ end }}}
    {{- end }}
    {{- if and $main $v.service.extraPorts }}
    {{- include "paddock.render" (list $ $v.service.extraPorts) | nindent 4 }}
    {{- end }}
    {{- if $headless }}
    - {name: tcp-follower, port: {{ $v.service.ports.follower }}, targetPort: follower}
    - {name: tcp-election, port: {{ $v.service.ports.election }}, targetPort: election}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
