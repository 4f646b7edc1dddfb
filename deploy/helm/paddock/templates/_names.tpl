{{/* Names and labels are those of bitnami's chart, since selectors and claims cannot change. */}}

{{/* Under an alias, .Chart.Name is the alias. */}}
{{- define "paddock.name" -}}
{{ .Values.nameOverride | default (eq .Chart.Name "paddock" | ternary "zookeeper" .Chart.Name) | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "paddock.fullname" -}}
{{- $name := include "paddock.name" . -}}
{{- $both := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) -}}
{{ .Values.fullnameOverride | default $both | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The selector of a component, or of the release for "": (list $ COMPONENT). */}}
{{- define "paddock.selector" -}}
{{- $ := first . -}}
app.kubernetes.io/name: {{ include "paddock.name" $ | quote }}
app.kubernetes.io/instance: {{ $.Release.Name | quote }}
{{- with last . }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{/* The metadata of an object: (dict "root" $ "suffix" "-x" "component" C). Optional: name, namespace, labels, annotations. */}}
{{- define "paddock.metadata" -}}
{{- $ := .root -}}
{{- $own := include "paddock.selector" (list $ (.component | default "zookeeper")) | fromYaml -}}
{{- $about := dict "app.kubernetes.io/managed-by" $.Release.Service "app.kubernetes.io/version" $.Chart.AppVersion -}}
metadata:
  name: {{ .name | default (print (include "paddock.fullname" $) (.suffix | default "")) }}
  namespace: {{ .namespace | default $.Release.Namespace }}
  labels: {{ merge $own (.labels | default dict) ($.Values.commonLabels | default dict) $about | toJson }}
  {{- with merge dict (.annotations | default dict) ($.Values.commonAnnotations | default dict) }}
  annotations: {{ tpl (toYaml .) $ | fromYaml | toJson }}
  {{- end }}
{{- end }}

{{/* The repository and the tag in a copy of bitnami's values count as not given. The tag of any
paddock holds, also of an earlier one. ZooKeeper's tags begin with 3.

release/rename.sh records the published image in an annotation. It replaces the name paddock only if
no registry is given, so that mirrors keep their paths. Bitnami's default registry counts as not given. */}}
{{- define "paddock.image" -}}
{{- $i := deepCopy .Values.image -}}
{{- $published := .Chart.Annotations.image -}}
{{- if regexMatch "(^|/)(bitnami[a-z]*|signoz)/zookeeper$" $i.repository }}
{{- $isOurTag := regexMatch `^[0-2]\.\d+\.\d+` (toString $i.tag) }}
{{- $i = dict "registry" $i.registry "repository" "paddock" "tag" ($isOurTag | ternary $i.tag "") }}
{{- if and $published (eq (toString $i.registry) "docker.io") }}{{ $_ := unset $i "registry" }}{{ end -}}
{{- end -}}
{{- $registry := (.Values.global).imageRegistry | default $i.registry -}}
{{- if and $published (not $registry) (eq $i.repository "paddock") }}{{ $_ := set $i "repository" $published }}{{ end -}}
{{- if contains "-debian-" (toString $i.tag) }}{{ $_ := unset $i "tag" }}{{ end -}}
{{- include "paddock.imageName" (list . (merge $i (dict "tag" .Chart.AppVersion))) -}}
{{- end }}

{{/* (list $ IMAGE) */}}
{{- define "paddock.imageName" -}}
{{- $i := last . -}}
{{- with ((first .).Values.global).imageRegistry | default $i.registry }}{{ . }}/{{ end -}}
{{ $i.repository }}{{ if $i.digest }}@{{ $i.digest }}{{ else }}:{{ $i.tag }}{{ end }}
{{- end }}

{{/* The Service that names the pods of the voters. */}}
{{- define "paddock.headless" -}}
{{ .Values.service.headless.servicenameOverride | default (print (include "paddock.fullname" .) "-headless") }}
{{- end }}

{{- define "paddock.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "paddock.fullname" .) "default") }}
{{- end }}

{{/* The name of a Secret that the user may bring: (list $ EXISTING SUFFIX). */}}
{{- define "paddock.secret" -}}
{{ tpl (index . 1 | default "") (first .) | default (print (include "paddock.fullname" (first .)) (last .)) }}
{{- end }}

{{/* A variable from such a Secret: (list $ EXISTING SUFFIX KEY VARIABLE). */}}
{{- define "paddock.secretVariable" -}}
- name: {{ last . }}
  valueFrom:
    secretKeyRef: {name: {{ include "paddock.secret" (slice . 0 3) }}, key: {{ index . 3 }}}
{{- end }}

{{/* A value as YAML. It may be a string, and may have templates in it: (list $ VALUE). */}}
{{- define "paddock.render" -}}
{{- $text := kindIs "string" (last .) | ternary (last .) (toYaml (last . | default dict)) -}}
{{ if contains "{{" $text }}{{ tpl $text (first .) }}{{ else }}{{ $text }}{{ end }}
{{- end }}

{{/* Those values that are not empty, as fields with the same names: (list $ VALUES NAME...). */}}
{{- define "paddock.fields" -}}
{{- range $name := slice . 2 }}{{ with get (index $ 1) $name }}
{{ $name }}: {{- include "paddock.render" (list (first $) .) | nindent 2 }}
{{- end }}{{ end }}
{{- end }}

{{/* Kubernetes refuses any change to the pod of a Job. So in a render, another pod gets another name: (list NAME POD). */}}
{{- define "paddock.jobName" -}}
{{ first . | trunc 56 | trimSuffix "-" }}-{{ last . | toJson | sha256sum | trunc 6 }}
{{- end }}
