{{/*
The keys of zoo.cfg that protect a server, each with the value that does so, as YAML. "*" is any value but the empty one.
A test compares this list with the table in internal/config.
*/}}
{{- define "paddock.protections" -}}
DigestAuthenticationProvider.superDigest: "*"
SASLAuthenticationProvider.superPassword: "*"
X509AuthenticationProvider.superUser: "*"
acl.subtrees: "*"
admin.control.enabled: "false"
admin.forceHttps: "true"
admin.needClientAuth: "true"
admin.operatorsOnly: "true"
enforce.auth.enabled: "true"
ensembleAuthName: "*"
quorum.auth.learnerRequireSasl: "true"
quorum.auth.serverRequireSasl: "true"
sessionRequireClientSASLAuth: "true"
ssl.crl: "true"
ssl.ocsp: "true"
ssl.quorum.crl: "true"
ssl.quorum.ocsp: "true"
sslQuorum: "true"
superUser: "*"
superUser.N: "*"
{{- end }}

{{/* The keys of zoo.cfg that a server gets from JVM flags and ZOO_CFG_… variables, as JSON: LIST_OF_ITS_VARIABLES. */}}
{{- define "paddock.settings" -}}
{{- $flags := list -}}
{{- $variables := list -}}
{{- $lines := list -}}
{{- range . -}}
  {{- $words := regexFindAll `\S+` (.value | default "" | toString | replace `"` "" | replace "'" "") -1 -}}
  {{- if has .name (list "JVMFLAGS" "SERVER_JVMFLAGS") }}{{ $flags = concat $flags $words }}{{ end -}}
  {{- if eq .name "ZOO_CFG_EXTRA" }}{{ $lines = $words }}
  {{- else if hasPrefix "ZOO_CFG_" .name -}}
    {{- /* A value from a Secret or a ConfigMap is unknown here, and counts as set. */ -}}
    {{- $value := empty .valueFrom | ternary (join "" $words) "unknown" -}}
    {{- $variables = append $variables (print (trimPrefix "ZOO_CFG_" .name | replace "_" ".") "=" $value) -}}
  {{- end -}}
{{- end -}}
{{- $settings := dict -}}
{{- range concat $flags $variables $lines -}}
  {{- $pair := trimPrefix "-Dzookeeper." . | splitn "=" 2 -}}
  {{- $_ := set $settings $pair._0 ($pair._1 | default "") -}}
{{- end -}}
{{- toJson $settings -}}
{{- end }}

{{/* Those of these settings that protect a server, each with the value that turns it off, as JSON: SETTINGS. */}}
{{- define "paddock.protectedBy" -}}
{{- $protections := include "paddock.protections" . | fromYaml -}}
{{- $found := dict -}}
{{- range $key, $value := . -}}
  {{- $wanted := get $protections (regexReplaceAll `^superUser\..+` $key "superUser.N") -}}
  {{- if and $value (has $wanted (list "*" (lower $value))) -}}
    {{- $_ := set $found $key (get (dict "true" "false" "false" "true") $wanted) -}}
  {{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end }}

{{/* The keys that a value of the chart explicitly turns off or weakens, each with that value, as JSON. */}}
{{- define "paddock.openedKeys" -}}
{{- $v := .Values -}}
{{- $values := dict
    "admin.operatorsOnly" $v.admin.operatorsOnly
    "enforce.auth.enabled" $v.auth.client.required
    "sessionRequireClientSASLAuth" $v.auth.client.required
    "quorum.auth.learnerRequireSasl" $v.auth.quorum.enabled
    "quorum.auth.serverRequireSasl" $v.auth.quorum.enabled
    "sslQuorum" $v.tls.quorum.enabled -}}
{{- if $v.tls.client.enabled }}{{ $_ := set $values "ssl.clientAuth" $v.tls.client.auth }}{{ end -}}
{{- $opened := dict -}}
{{- range $key, $value := $values -}}
  {{- if has (toString $value) (list "false" "none" "want") }}{{ $_ := set $opened $key (toString $value) }}{{ end -}}
{{- end -}}
{{- toJson $opened -}}
{{- end }}

{{/* The keys whose value is "true" or "need", separated by spaces: SETTINGS. */}}
{{- define "paddock.closedKeys" -}}
{{- $closed := list -}}
{{- range $key, $value := . -}}
  {{- if has (lower $value) (list "true" "need") }}{{ $closed = append $closed $key }}{{ end -}}
{{- end -}}
{{- join " " $closed -}}
{{- end }}

{{/*
The keys that configuration or jvmFlags turns on although a value turns them off, separated by spaces: (list $ PLAN).
The pods record them, so that the next upgrade can tell an unchanged value from a decision to open the servers.
*/}}
{{- define "paddock.overriding" -}}
{{- $all := include "paddock.variables" (append . 1) | fromYamlArray | include "paddock.settings" | fromJson -}}
{{- $settings := dict -}}
{{- range $key, $_ := include "paddock.openedKeys" (first .) | fromJson }}{{ $_ := set $settings $key (get $all $key) }}{{ end -}}
{{- include "paddock.closedKeys" $settings -}}
{{- end }}
