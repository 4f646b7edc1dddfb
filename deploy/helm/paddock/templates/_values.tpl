{{/* Every file that reads the values begins with this. It changes them in place, so that the rest knows one name and one type for each. */}}
{{- define "paddock.normalize" -}}
{{- $v := .Values -}}
{{- if kindIs "string" $v.updateStrategy }}{{ $_ := set $v "updateStrategy" (dict "type" $v.updateStrategy "rollingUpdate" dict) }}{{ end -}}
{{- if $v.auth.enabled }}{{ $_ := merge $v.auth.client (omit $v.auth "client" "quorum") }}{{ end -}}
{{- $ids := and (ne (toString ($v.securityContext).enabled) "false") $v.securityContext | default dict -}}
{{- /* The names of earlier versions of bitnami's chart: (list OLD_VALUE ITS_DEFAULT MAP KEY). A default must not undo the present name. */ -}}
{{- range list
    (list $v.config "" $v "configuration")
    (list $v.metrics.port "9141" $v.containerPorts "metrics")
    (list $v.metrics.containerPort "9141" $v.containerPorts "metrics")
    (list $v.rollingUpdatePartition "0" $v.updateStrategy.rollingUpdate "partition")
    (list ($v.service.nodePorts).clientTls "" $v.service.nodePorts "tls")
    (list ($v.podDisruptionBudget).minAvailable "" $v.pdb "minAvailable")
    (list ($v.podDisruptionBudget).maxUnavailable "1" $v.pdb "maxUnavailable")
    (list $ids.fsGroup "1001" $v.podSecurityContext "fsGroup")
    (list $ids.runAsUser "1001" $v.containerSecurityContext "runAsUser") -}}
  {{- if not (has (first . | toString) (list "<nil>" "" (index . 1))) }}{{ $_ := set (index . 2) (last .) (first .) }}{{ end -}}
{{- end -}}
{{- include "paddock.unquote" $v -}}
{{- if $v.members.record }}{{ include "paddock.withholdRole" . }}{{ end -}}
{{- end }}

{{/*
Other pods may share an account that the chart does not make, and the Role would let them delete the servers. So such a
release does without the Role. Servers that have it must not lose it in silence, and a render cannot see whether they have it.
*/}}
{{- define "paddock.withholdRole" -}}
{{- $account := include "paddock.serviceAccount" . -}}
{{- $granted := .Values.serviceAccount.grantTo -}}
{{- $isOurs := and .Values.serviceAccount.create (ne $account "default") -}}
{{- if and $granted (ne $granted $account) -}}
  {{- fail (printf "serviceAccount.grantTo: the servers run as %s. Give that name, or change serviceAccount.name" $account) -}}
{{- else if not (or $isOurs $granted) -}}
  {{- $template := include "paddock.template" . | fromJson -}}
  {{- $hasRole := dig "spec" "containers" list $template | toJson | contains `"mountPath":"/record"` -}}
  {{- if or $hasRole (include "paddock.isRender" .) -}}
    {{- fail (printf "serviceAccount.create: the servers need a Role, with which each pod of the account %s could delete them. Set serviceAccount.create=true without a name, for an account of their own. If no other pod uses %s, set serviceAccount.grantTo=%s instead" $account $account $account) -}}
  {{- end -}}
  {{- $_ := set .Values.members "record" false -}}
  {{- $_ := set .Values.members "withheld" true -}}
{{- end -}}
{{- end }}

{{/*
Takes the quotes from switches, and from those numbers that the templates test or pass on as JSON: MAP.
The schema refuses "false" in quotes, since bitnami's chart takes that for true.
*/}}
{{- define "paddock.unquote" -}}
{{- $numbers := "^(replicaCount|runAsUser|runAsGroup|fsGroup|.*Seconds|.*Threshold)$" -}}
{{- $switches := "^(enable.*|create|required|found|record|auto[a-zA-Z]+|readOnly.*|allow.*|disable.*|listenOnAllIPs|honorLabels|runAsNonRoot|privileged)$" -}}
{{- range $key, $value := . -}}
  {{- if kindIs "map" $value -}}
    {{- if not (regexMatch "(?i)(labels|annotations|selector|global)$" $key) }}{{ include "paddock.unquote" $value }}{{ end -}}
  {{- else if and (regexMatch $numbers $key) (regexMatch "^[0-9]+$" (toString $value)) -}}
    {{- $_ := set $ $key (int $value) -}}
  {{- else if and (regexMatch $switches $key) (eq (toString $value) "true") -}}
    {{- $_ := set $ $key true -}}
  {{- end -}}
{{- end -}}
{{- end }}
