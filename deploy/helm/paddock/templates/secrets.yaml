{{- /*
What the chart makes up, it makes up once: an upgrade takes it from the Secret that exists. A render cannot see that
Secret, so it only says what is wanted, and leaves the rest to a Job.
*/ -}}
{{- include "paddock.normalize" . -}}
{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $secrets := dict -}}
{{- $byJob := and $v.members.record (include "paddock.isRender" .) -}}
{{- $wanted := list -}}
{{- $had := dict -}}
{{- range list "-admin" "-console" "-client-auth" "-quorum-auth" "-client-crt" "-quorum-crt" -}}
  {{- $data := dict -}}
  {{- range $key, $value := (lookup "v1" "Secret" $.Release.Namespace (print $name .)).data }}{{ $_ := set $data $key (b64dec $value) }}{{ end -}}
  {{- $_ := set $had . $data -}}
{{- end -}}

{{- $single := dict "-admin" (and (not $v.admin.existingSecret) "operator-password") "-console" (and $v.console.enabled (not $v.console.existingSecret) "token") -}}
{{- range $suffix, $key := $single -}}
  {{- if and $key $byJob -}}
    {{- $wanted = append $wanted (dict "name" (print $name $suffix) "key" $key) -}}
  {{- else if $key -}}
    {{- $_ := set $secrets $suffix (get $had $suffix | default (dict $key (randAlphaNum 32))) -}}
  {{- end -}}
{{- end -}}

{{- range $side, $own := dict "client" "client" "quorum" "learner" -}}
  {{- $a := get $v.auth $side -}}
  {{- $suffix := printf "-%s-auth" $side -}}
  {{- $prefix := eq $side "quorum" | ternary "quorum-" "" -}}
  {{- $users := regexFindAll `[^\s,;]+` ($a.serverUsers | default "") -1 -}}
  {{- $password := get $a (print $own "Password") -}}
  {{- $allGiven := or $a.serverPasswords (and $password (eq (join "," $users) (get $a (print $own "User")))) -}}
  {{- if or (not $a.enabled) $a.existingSecret -}}
  {{- else if and $byJob (not $allGiven) -}}
    {{- $wanted = append $wanted (dict "name" (print $name $suffix) "key" (print $prefix "server-password") "users" $users
        "ownKey" (print $prefix $own "-password") "ownUser" (get $a (print $own "User")) "ownPassword" $password) -}}
  {{- else -}}
    {{- $passwords := regexFindAll `[^\s,;]+` ($a.serverPasswords | default (dig $suffix (print $prefix "server-password") "" $had)) -1 -}}
    {{- /* A stored password is known only by its position. */ -}}
    {{- $before := dig $suffix "users" "" $had -}}
    {{- if and (not $a.serverPasswords) (or (gt (len $passwords) (len $users)) (and $before (not (hasPrefix (print $before ",") (print (join "," $users) ","))))) -}}
      {{- fail (printf "auth.%s.serverUsers: add users at the end. To remove or reorder them, give serverPasswords" $side) -}}
    {{- end -}}
    {{- range $i, $user := $users -}}
      {{- $mine := eq $user (get $a (print $own "User")) -}}
      {{- if and (ge $i (len $passwords)) (not $a.serverPasswords) }}{{ $passwords = append $passwords (and $mine $password | default (randAlphaNum 32)) }}{{ end -}}
      {{- if and $mine (not $password) (lt $i (len $passwords)) }}{{ $password = index $passwords $i }}{{ end -}}
    {{- end -}}
    {{- $_ := set $secrets $suffix (dict "users" (join "," $users) (print $prefix "server-password") (join "," $passwords) (print $prefix $own "-password") $password) -}}
  {{- end -}}

  {{- $t := include "paddock.tls" (list $ $side) | fromJson -}}
  {{- $suffix = printf "-%s-crt" $side -}}
  {{- if not $t.enabled -}}
  {{- else if $t.existingSecret -}}
    {{- if and $t.keystorePassword (not $t.passwordsSecretName) -}}
      {{- $_ := set $secrets (printf "-%s-tls-pass" $side) (dict $t.passwordsSecretKeystoreKey $t.keystorePassword $t.passwordsSecretTruststoreKey ($t.truststorePassword | default "")) -}}
    {{- end -}}
  {{- else if get $had $suffix -}}
    {{- $_ := set $secrets $suffix (get $had $suffix) -}}
  {{- else -}}
    {{- $hosts := list "localhost" -}}
    {{- range $service := list $name (print $name "-observer") (print "*." (include "paddock.headless" $)) (printf "*.%s-observer-headless" $name) -}}
      {{- $long := printf "%s.%s" $service $.Release.Namespace -}}
      {{- $hosts = concat $hosts (list $service $long (print $long ".svc") (print $long ".svc." $v.clusterDomain)) -}}
    {{- end -}}
    {{- if $byJob -}}
      {{- $wanted = append $wanted (dict "name" (print $name $suffix) "hosts" $hosts) -}}
    {{- else -}}
      {{- $ca := genCAWithKey (print $name "-" $side) 3650 (genPrivateKey "ecdsa") -}}
      {{- $cert := genSignedCertWithKey $name nil $hosts 3650 $ca (genPrivateKey "ecdsa") -}}
      {{- $_ := set $secrets $suffix (dict "tls.key" $cert.Key "tls.crt" $cert.Cert "ca.crt" $ca.Cert) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- range $suffix, $data := $secrets }}
---
apiVersion: v1
kind: Secret
{{ include "paddock.metadata" (dict "root" $ "suffix" $suffix) }}
type: {{ hasSuffix "-crt" $suffix | ternary "kubernetes.io/tls" "Opaque" }}
data:
  {{- range $key, $value := $data }}
  {{ $key }}: {{ b64enc $value | quote }}
  {{- end }}
{{- end }}
{{- with $wanted }}
---
{{ include "paddock.secretsJob" (list $ .) }}
{{- end }}
