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

{{/* The keys of zoo.cfg that a server gets from JVM flags and ZOO_CFG_EXTRA, as JSON: LIST_OF_ITS_VARIABLES. */}}
{{- define "paddock.settings" -}}
{{- $flags := list -}}
{{- $lines := list -}}
{{- range . -}}
  {{- $words := regexFindAll `\S+` (.value | default "" | toString | replace `"` "" | replace "'" "") -1 -}}
  {{- if has .name (list "JVMFLAGS" "SERVER_JVMFLAGS") }}{{ $flags = concat $flags $words }}{{ end -}}
  {{- if eq .name "ZOO_CFG_EXTRA" }}{{ $lines = $words }}{{ end -}}
{{- end -}}
{{- $settings := dict -}}
{{- range concat $flags $lines -}}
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
