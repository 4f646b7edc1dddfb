{{/* The value tls.client or tls.quorum as JSON, with the default for each key of a Secret that is left empty: (list $ SIDE). */}}
{{- define "paddock.tls" -}}
{{- merge (get (first .).Values.tls (last .) | deepCopy) (dict "passwordsSecretKeystoreKey" "keystore-password" "passwordsSecretTruststoreKey" "truststore-password") | toJson -}}
{{- end }}

{{/*
The files of tls.client or tls.quorum, by the ends of their keys in zoo.cfg: (list $ SIDE).
Java's stores need passwords, but PEM files may come with them too. Given the directory, the program takes the files that exist.
*/}}
{{- define "paddock.stores" -}}
{{- $t := include "paddock.tls" . | fromJson -}}
{{- $dir := print "/tls/" (last .) "/" -}}
{{- if and $t.existingSecret (or $t.keystorePassword $t.passwordsSecretName) -}}
keyStore.location: {{ $dir }}{{ without (list $t.existingSecretKeystoreKey) "zookeeper.keystore.jks" | join "" }}
keyStore.passwordPath: {{ $dir }}{{ $t.passwordsSecretKeystoreKey }}
trustStore.location: {{ $dir }}{{ without (list $t.existingSecretTruststoreKey) "zookeeper.truststore.jks" | join "" }}
trustStore.passwordPath: {{ $dir }}{{ $t.passwordsSecretTruststoreKey }}
{{- else -}}
keyStore.location: {{ $dir }}tls.key
keyStore.certificatePath: {{ $dir }}tls.crt
trustStore.location: {{ $dir }}ca.crt
{{- end }}
{{- end }}

{{/* The volume with those files: (list $ SIDE). */}}
{{- define "paddock.storesVolume" -}}
{{- $t := get (first .).Values.tls (last .) -}}
- name: tls-{{ last . }}
  projected:
    defaultMode: 288 # 0440
    sources:
      - secret: {name: {{ include "paddock.secret" (list (first .) $t.existingSecret (printf "-%s-crt" (last .))) }}}
      {{- if and (contains "passwordPath" (include "paddock.stores" .)) (ne $t.passwordsSecretName $t.existingSecret) }}
      - secret: {name: {{ include "paddock.secret" (list (first .) $t.passwordsSecretName (printf "-%s-tls-pass" (last .))) }}}
      {{- end }}
{{- end }}

{{/* The keys of zoo.cfg that have no variable in the image, as JSON with strings: (list $ PLAN). */}}
{{- define "paddock.keys" -}}
{{- $plan := last . -}}
{{- $ := first . -}}
{{- $v := $.Values -}}
{{- $keys := dict "maxSessionTimeout" (int $v.maxSessionTimeout) "quorumListenOnAllIPs" $v.listenOnAllIPs "log.level" $v.logLevel
    "admin.serverPort" (int $v.containerPorts.adminServer) "admin.operators" (join "," $v.admin.operators)
    "admin.control.enabled" true "admin.snapshot.enabled" false -}}
{{- range $key, $value := pick $v "snapCount" "preAllocSize" }}{{ if $value }}{{ $_ := set $keys $key (int $value) }}{{ end }}{{ end -}}
{{- if $v.admin.operatorsOnly }}{{ $_ := set $keys "admin.operatorsOnly" true }}{{ end -}}
{{- if $v.metrics.enabled -}}
  {{- $_ := set $keys "metricsProvider.className" "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider" -}}
  {{- $_ := set $keys "metricsProvider.httpPort" (int $v.containerPorts.metrics) -}}
{{- end -}}
{{- with $v.auth.client }}{{ if .enabled -}}
  {{- $_ := set $keys "sessionRequireClientSASLAuth" (kindIs "bool" .required | ternary .required (not $plan.inherited)) -}}
{{- end }}{{ end -}}
{{- if $v.auth.quorum.enabled -}}
  {{- range list "enableSasl" "learnerRequireSasl" "serverRequireSasl" }}{{ $_ := set $keys (print "quorum.auth." .) true }}{{ end -}}
{{- end -}}
{{- range $side, $prefix := dict "client" "ssl." "quorum" "ssl.quorum." -}}
  {{- if (get $v.tls $side).enabled -}}
    {{- range $key, $file := include "paddock.stores" (list $ $side) | fromYaml }}{{ $_ := set $keys (print $prefix $key) $file }}{{ end -}}
    {{- $_ := set $keys (print $prefix "clientAuth") ((get $v.tls $side).auth | default (eq $side "client" | ternary "none" "need")) -}}
  {{- end -}}
{{- end -}}
{{- if $v.tls.client.enabled -}}
  {{- $keys = merge $keys (dict "secureClientPort" (int $v.containerPorts.tls) "client.certReload" true) -}}
{{- end -}}
{{- if $v.tls.quorum.enabled -}}
  {{- /* The reverse name of a new pod's address comes late, or is that of another Service. */ -}}
  {{- $keys = merge $keys (dict "sslQuorum" true "sslQuorumReloadCertFiles" true "ssl.quorum.clientHostnameVerification" "false") -}}
{{- end -}}
{{- range splitList "\n" (tpl ($v.configuration | default "") $) -}}
  {{- if regexMatch `^\s*[^\s#!]` . -}}
    {{- $pair := splitn "=" 2 . -}}
    {{- $key := trim $pair._0 -}}
    {{- if not (contains "=" .) }}{{ fail (printf "configuration: the line %q is not KEY=VALUE" .) }}{{ end -}}
    {{- if regexMatch `^((server|group|weight|members)\..*|dataDir|dataLogDir|clientPort|dynamicConfigFile|standaloneEnabled|admin\.(serverPort|enableServer))$` $key -}}
      {{- fail (printf "configuration: the chart decides on %s. Remove the line: this value adds to zoo.cfg, and does not replace it" $key) -}}
    {{- end -}}
    {{- if contains "acl.subtrees=" $pair._1 -}}
      {{- fail (printf "configuration: acl.subtrees is part of the value of %s. Give it a line of its own, as with | instead of > in YAML" $key) -}}
    {{- end -}}
    {{- if and (eq $key "acl.subtrees") (hasKey $keys $key) (ne (get $keys $key) (trim $pair._1)) -}}
      {{- fail "configuration: acl.subtrees has several lines, and only the last would apply. Write one comma-separated list" -}}
    {{- end -}}
    {{- $_ := set $keys $key (trim $pair._1) -}}
  {{- end -}}
{{- end -}}
{{- range $key, $value := $keys }}{{ $_ := set $keys $key (toString $value) }}{{ end -}}
{{- toJson $keys -}}
{{- end }}

{{/* How far TLS and SASL between servers are switched on, from 0 to 3. Servers talk only across one step: KEYS. */}}
{{- define "paddock.steps" -}}
{{- $both := eq (get . "portUnification") "true" -}}
tls: "{{ eq (get . "sslQuorum") "true" | ternary ($both | ternary 2 3) ($both | ternary 1 0) }}"
{{- $n := 0 }}
{{- range $key := list "enableSasl" "learnerRequireSasl" "serverRequireSasl" }}
{{- if eq (get $ (print "quorum.auth." $key)) "true" }}{{ $n = add1 $n }}{{ end }}
{{- end }}
auth: "{{ $n }}"
{{- end }}

{{/* The variables of a server: (list $ PLAN FIRST_ID). */}}
{{- define "paddock.variables" -}}
{{- $ := first . -}}
{{- $v := $.Values -}}
{{- $plan := index . 1 -}}
{{- $ports := printf "%d:%d" (int $v.containerPorts.follower) (int $v.containerPorts.election) -}}
{{- $client := print (not $v.service.disableBaseClientPort | ternary "" "127.0.0.1:") (int $v.containerPorts.client) -}}
- name: ZOO_MY_ID
  valueFrom:
    fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
- {name: ZOO_MY_ID_OFFSET, value: "{{ last . }}"}
- name: ZOO_SERVERS
  value: >-
    {{- range $plan.voters }}
    server.{{ .id }}={{ .host }}:{{ $ports }};{{ $client }}
    {{- end }}
    {{- range $plan.observers }}
    server.{{ .id }}={{ .host }}:{{ $ports }}:observer;{{ $client }}
    {{- end }}
- {name: ZOO_STANDALONE_ENABLED, value: "false"} # or no pod could join a single one
- name: PADDOCK_MEMORY_REQUEST # the server warns before its data outgrows the request
  valueFrom:
    resourceFieldRef: {resource: requests.memory, divisor: "1"}
- {name: ZOO_DATA_DIR, value: /bitnami/zookeeper/data}
- {name: ZOO_DATA_LOG_DIR, value: {{ $v.dataLogDir | default "/bitnami/zookeeper/data" | quote }}}
- {name: ZOO_TICK_TIME, value: "{{ int $v.tickTime }}"}
- {name: ZOO_INIT_LIMIT, value: "{{ int $v.initLimit }}"}
- {name: ZOO_SYNC_LIMIT, value: "{{ int $v.syncLimit }}"}
- {name: ZOO_MAX_CLIENT_CNXNS, value: "{{ int $v.maxClientCnxns }}"}
- {name: ZOO_4LW_COMMANDS_WHITELIST, value: {{ quote $v.fourlwCommandsWhitelist }}}
- {name: ZOO_AUTOPURGE_PURGEINTERVAL, value: {{ quote $v.autopurge.purgeInterval }}}
{{- with $v.autopurge.snapRetainCount }}
- {name: ZOO_AUTOPURGE_SNAPRETAINCOUNT, value: "{{ int . }}"}
{{- end }}
# It comes from the ConfigMap, so that its change restarts no pod.
- name: MEMBERS_FOUND
  valueFrom:
    configMapKeyRef: {name: {{ include "paddock.fullname" $ }}-members, key: found}
{{- if $plan.record }}
- {name: ZOO_FOUNDED_CONFIGMAP, value: {{ include "paddock.fullname" $ }}-founded}
{{- end }}
- {name: ZOO_STATEFULSET, value: {{ include "paddock.fullname" $ }}{{ if ne (int (last .)) (int $v.minServerId) }}-observer{{ end }}}
- name: ZOO_CFG_EXTRA
  value: >-
    members.found=$(MEMBERS_FOUND)
    {{- range $key, $value := include "paddock.keys" (list $ $plan) | fromJson }}
    {{ regexReplaceAllLiteral `\s` (print $key "=" $value) `\u0020` }}
    {{- end }}
{{ include "paddock.secretVariable" (list $ $v.admin.existingSecret "-admin" "operator-password" "ZOO_OPERATOR_PASSWORD") }}
{{- with $v.auth.client }}{{ if .enabled }}
- {name: ZOO_SERVER_USERS, value: {{ quote .serverUsers }}}
{{ include "paddock.secretVariable" (list $ .existingSecret "-client-auth" "server-password" "ZOO_SERVER_PASSWORDS") }}
{{- /* Server-side apply rejects a variable that is listed twice. */}}
{{- $hasOwnLogin := toJson $v.extraEnvVars | regexMatch "ZOO_CLIENT_(USER|PASSWORD)" }}
{{- if and (regexFindAll `[^\s,;]+` (.serverUsers | default "") -1 | has .clientUser) (not $hasOwnLogin) }}
- {name: ZOO_CLIENT_USER, value: {{ quote .clientUser }}}
- name: ZOO_CLIENT_PASSWORD
  valueFrom:
    secretKeyRef:
      name: {{ include "paddock.secret" (list $ .existingSecret "-client-auth") }}
      key: client-password
      optional: true # the server itself does not need it
{{- end }}
{{- end }}{{ end }}
{{- with $v.auth.quorum }}{{ if .enabled }}
- {name: ZOO_QUORUM_SERVER_USERS, value: {{ quote .serverUsers }}}
{{ include "paddock.secretVariable" (list $ .existingSecret "-quorum-auth" "quorum-server-password" "ZOO_QUORUM_SERVER_PASSWORDS") }}
- {name: ZOO_QUORUM_LEARNER_USER, value: {{ quote .learnerUser }}}
{{ include "paddock.secretVariable" (list $ .existingSecret "-quorum-auth" "quorum-learner-password" "ZOO_QUORUM_LEARNER_PASSWORD") }}
{{- end }}{{ end }}
{{- with $v.jvmFlags }}
- {name: JVMFLAGS, value: {{ quote . }}}
{{- end }}
{{- with $v.extraEnvVars }}
{{ include "paddock.render" (list $ .) }}
{{- end }}
{{- end }}
