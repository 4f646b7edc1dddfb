{{/* What all pods have in their spec, except for the account. */}}
{{- define "paddock.pod" -}}
{{- $v := .Values -}}
automountServiceAccountToken: {{ or $v.automountServiceAccountToken $v.serviceAccount.automountServiceAccountToken false }}
enableServiceLinks: {{ $v.enableServiceLinks | default false }}
{{- with concat (($v.global).imagePullSecrets | default list) ($v.image.pullSecrets | default list) ($v.volumePermissions.image.pullSecrets | default list) | uniq }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "map" . }}{{ .name }}{{ else }}{{ . }}{{ end }}
  {{- end }}
{{- end }}
{{- /* Files that the image's user has written become the group's only if the kubelet looks at all of them. */ -}}
{{- $policy := $v.containerSecurityContext.enabled | empty | ternary (dict "fsGroupChangePolicy" "Always") dict }}
{{- include "paddock.securityContext" (list . ($v.podSecurityContext | default dict | merge $policy)) }}
{{- include "paddock.fields" (list . $v "nodeSelector" "tolerations" "priorityClassName" "schedulerName" "hostAliases" "dnsPolicy" "dnsConfig") }}
{{- end }}

{{/* What all containers of paddock have. */}}
{{- define "paddock.container" -}}
image: {{ include "paddock.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- include "paddock.securityContext" (list . (include "paddock.containerContext" . | fromJson)) }}
{{- end }}

{{/*
The value containerSecurityContext as JSON. If that is switched off, paddock's image would run as 1000, and could not write
the files of bitnami's 1001. Where the values fix no id at all, the platform may have to choose the user of new servers.
*/}}
{{- define "paddock.containerContext" -}}
{{- $pod := (.Values.podSecurityContext).enabled | empty | ternary dict .Values.podSecurityContext -}}
{{- $context := .Values.containerSecurityContext -}}
{{- if not (or $context.enabled (hasKey $pod "runAsUser")) -}}
  {{- $plan := include "paddock.plan" . | fromJson -}}
  {{- $user := $plan.runs | ternary $plan.owner (hasKey $pod "fsGroup" | ternary "1001" "") -}}
  {{- if $user }}{{ $context = dict "enabled" true "runAsUser" (int64 $user) }}{{ end -}}
{{- end -}}
{{- toJson $context -}}
{{- end }}

{{/* The labels and annotations of a pod: (list $ COMPONENT OWN_ANNOTATIONS). */}}
{{- define "paddock.podMetadata" -}}
{{- $ := first . -}}
{{- $selector := include "paddock.selector" (initial .) | fromYaml -}}
labels: {{ merge $selector (include "paddock.render" (list $ $.Values.podLabels) | fromYaml) ($.Values.commonLabels | default dict) | toJson }}
{{- with merge (last .) (include "paddock.render" (list $ $.Values.podAnnotations) | fromYaml) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The field securityContext: (list $ VALUE). OpenShift gives pods their ids, and refuses others. */}}
{{- define "paddock.securityContext" -}}
{{- $ := first . -}}
{{- $context := omit (last .) "enabled" -}}
{{- $adapt := ((($.Values.global).compatibility).openshift).adaptSecurityContext | default "auto" -}}
{{- $detected := and (eq $adapt "auto") ($.Capabilities.APIVersions.Has "security.openshift.io/v1") -}}
{{- if or (eq $adapt "force") (and $detected (not (include "paddock.plan" $ | fromJson).hasIDs)) -}}
  {{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" -}}
{{- end -}}
{{- if eq (toString $context.runAsUser) "auto" }}{{ $context = omit $context "runAsUser" }}{{ end -}}
{{- if not $context.seLinuxOptions }}{{ $context = omit $context "seLinuxOptions" }}{{ end -}}
{{- if (last .).enabled }}
securityContext: {{ toJson $context }}
{{- end }}
{{- end }}

{{/* The resources of a server, as JSON: (list $ PLAN). A preset is the CPU and memory of requests and limits. */}}
{{- define "paddock.resources" -}}
{{- $v := (first .).Values -}}
{{- $presets := dict
    "nano" "100m 128Mi 150m 192Mi" "micro" "250m 256Mi 375m 384Mi" "small" "500m 512Mi 750m 768Mi" "medium" "500m 1Gi 750m 1536Mi"
    "large" "1 2Gi 1500m 3Gi" "xlarge" "1 3Gi 3 6Gi" "2xlarge" "1 3Gi 6 12Gi" -}}
{{- $preset := get $presets ($v.resourcesPreset | default "") | split " " -}}
{{- if $v.resources -}}
  {{- toJson $v.resources -}}
{{- else if $preset._0 -}}
  {{- dict "requests" (dict "cpu" $preset._0 "memory" $preset._1 "ephemeral-storage" "50Mi")
      "limits" (dict "cpu" $preset._2 "memory" $preset._3 "ephemeral-storage" "2Gi") | toJson -}}
{{- else if $v.resourcesPreset -}}
  {}
{{- else -}}
  {{- (last .).oldResources | default (dict "requests" (dict "cpu" "250m" "memory" (printf "%dMi" (int $v.heapSize))) | toJson) -}}
{{- end -}}
{{- end }}

{{/* The fields that place a server: (list $ PLAN SELECTOR). */}}
{{- define "paddock.placement" -}}
{{- $ := first . -}}
{{- $v := $.Values -}}
{{- $spread := $v.podAntiAffinityPreset | default ((index . 1).inherited | ternary "soft" "") -}}
{{- $peers := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (last .)) -}}
{{- $nodes := dict "matchExpressions" (list (dict "key" $v.nodeAffinityPreset.key "operator" "In" "values" $v.nodeAffinityPreset.values)) -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $preferred := "preferredDuringSchedulingIgnoredDuringExecution" -}}
{{- $affinity := dict -}}
{{- if eq $spread "hard" }}{{ $_ := set $affinity "podAntiAffinity" (dict $required (list $peers)) }}{{ end -}}
{{- with $v.podAffinityPreset -}}
  {{- $_ := set $affinity "podAffinity" (eq . "hard" | ternary (dict $required (list $peers)) (dict $preferred (list (dict "weight" 1 "podAffinityTerm" $peers)))) -}}
{{- end -}}
{{- with $v.nodeAffinityPreset.type -}}
  {{- $_ := set $affinity "nodeAffinity" (eq . "hard" | ternary (dict $required (dict "nodeSelectorTerms" (list $nodes))) (dict $preferred (list (dict "weight" 1 "preference" $nodes)))) -}}
{{- end -}}
{{- $skew := dict "maxSkew" 1 "whenUnsatisfiable" (eq $spread "soft" | ternary "ScheduleAnyway" "DoNotSchedule") "nodeTaintsPolicy" "Honor" -}}
{{- $fields := dict "affinity" ($v.affinity | default $affinity) "topologySpreadConstraints" ($v.topologySpreadConstraints | default (list (merge $skew $peers))) -}}
{{- include "paddock.fields" (list $ $fields "affinity" "topologySpreadConstraints") -}}
{{- end }}

{{/* The volume with what a pod needs to ask the API server: the name of a ConfigMap to add, or "". */}}
{{- define "paddock.recordVolume" -}}
- name: record
  projected:
    sources:
      {{- with . }}
      - configMap: {name: {{ . }}}
      {{- end }}
      - configMap: {name: kube-root-ca.crt}
      - serviceAccountToken: {path: token}
      - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
{{- end }}

{{/* (list $ ROLE ACCOUNT) */}}
{{- define "paddock.roleBinding" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "paddock.metadata" (dict "root" (first .) "name" (index . 1)) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ index . 1 }}}
subjects:
  - {kind: ServiceAccount, name: {{ last . }}, namespace: {{ (first .).Release.Namespace | quote }}}
{{- end }}
