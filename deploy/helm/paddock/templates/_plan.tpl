{{/*
The plan is what follows from the values and from the release that runs. Templates read it with fromJson.

  size, voters, observers   the number of voters, and the servers as {id, host}
  found                     see members.found in values.yaml
  record                    see members.record
  inherited                 the release once was one of bitnami's chart
  present                   the data of the ConfigMap NAME-members; empty if this chart has not written it yet
  old                       the variables of bitnami's StatefulSet, while that is still in place
  oldSize                   its number of servers
  oldConfig, oldTLSOnly     it mounts a zoo.cfg; it has no plain port
  whole                     all voters run the present template, and are ready

Without a cluster, as in "helm template", the plan is that of a new release.
*/}}
{{- define "paddock.plan" -}}
{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $present := (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-members")).data | default dict -}}
{{- $ready := dig "status" "readyReplicas" 0 $set | int -}}
{{- $plan := dict "present" $present "old" dict "voters" list "observers" list -}}
{{- $size := $present.voters | default 3 -}}

{{- if and $set (not (dig "spec" "template" "metadata" "annotations" "paddock/secrets" "" $set)) -}}
  {{- range (first $set.spec.template.spec.containers).env -}}
    {{- $_ := set $plan.old .name (.value | default "") -}}
  {{- end -}}
  {{- range $set.spec.template.spec.volumes -}}
    {{- if eq .name "config" }}{{ $_ := set $plan "oldConfig" true }}{{ end -}}
  {{- end -}}
  {{- $ports := (first $set.spec.template.spec.containers).ports | toJson -}}
  {{- $_ := set $plan "oldTLSOnly" (and (contains `"client-tls"` $ports) (not (contains `"client"` $ports))) -}}
  {{- /* "kubectl scale" changes the replicas, but not the members. */ -}}
  {{- $size = regexFindAll "[^ ,;]+" (get $plan.old "ZOO_SERVERS") -1 | len | default $set.spec.replicas -}}
  {{- $_ := set $plan "oldSize" $size -}}
{{- end -}}
{{- $size = $v.replicaCount | default $size | int -}}

{{- /* A release that has never served may still begin. So an upgrade can correct its installation. */ -}}
{{- $found := or (not $v.persistence.enabled) (and .Release.IsInstall (not $set)) (and (eq (get $present "found") "true") (eq $ready 0)) -}}
{{- /* A parent chart may gain this chart in an upgrade. */ -}}
{{- if not (or $set $present (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name))) }}{{ $found = true }}{{ end -}}
{{- if kindIs "bool" $v.members.found }}{{ $found = $v.members.found }}{{ end -}}

{{- $domain := printf "%s.svc.%s" .Release.Namespace $v.clusterDomain -}}
{{- range until $size -}}
  {{- $_ := set $plan "voters" (append $plan.voters (dict "id" (add $v.minServerId .) "host" (printf "%s-%d.%s-headless.%s" $name . $name $domain))) -}}
{{- end -}}
{{- range until (int $v.observers.replicaCount) -}}
  {{- $host := printf "%s-observer-%d.%s-observer-headless.%s" $name . $name $domain -}}
  {{- $_ := set $plan "observers" (append $plan.observers (dict "id" (add $v.minServerId 100 .) "host" $host)) -}}
{{- end -}}

{{- $_ := set $plan "size" $size -}}
{{- $_ := set $plan "found" $found -}}
{{- $_ := set $plan "record" (and $v.members.record $v.persistence.enabled) -}}
{{- $_ := set $plan "inherited" (or (hasKey $plan "oldSize") (eq (get $present "inherited") "true")) -}}
{{- $_ := set $plan "whole" (and (gt $ready 0) (eq $ready (int $set.spec.replicas)) (eq $ready (dig "status" "updatedReplicas" 0 $set | int))) -}}
{{- toJson $plan -}}
{{- end }}

{{/* HOST:PORT of each server, with commas: (list SERVERS PORT). */}}
{{- define "paddock.addresses" -}}
{{- range $i, $s := first . }}{{ if $i }},{{ end }}{{ $s.host }}:{{ last $ | int }}{{ end -}}
{{- end }}
