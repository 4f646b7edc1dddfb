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
  labels: {{ merge $own (.labels | default dict) $.Values.commonLabels $about | toJson }}
  {{- with merge dict (.annotations | default dict) $.Values.commonAnnotations }}
  annotations: {{ tpl (toYaml .) $ | fromYaml | toJson }}
  {{- end }}
{{- end }}

{{- define "paddock.image" -}}
{{- $i := .Values.image -}}
{{- with (.Values.global).imageRegistry | default $i.registry }}{{ . }}/{{ end -}}
{{ $i.repository }}{{ if $i.digest }}@{{ $i.digest }}{{ else }}:{{ $i.tag | default .Chart.AppVersion }}{{ end }}
{{- end }}

{{- define "paddock.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "paddock.fullname" .) "default") }}
{{- end }}

{{/* The name of a Secret that the user may bring: (list $ EXISTING SUFFIX). */}}
{{- define "paddock.secret" -}}
{{ tpl (index . 1) (first .) | default (print (include "paddock.fullname" (first .)) (last .)) }}
{{- end }}

{{/* A variable from such a Secret: (list $ EXISTING SUFFIX KEY VARIABLE). */}}
{{- define "paddock.secretVariable" -}}
- name: {{ last . }}
  valueFrom:
    secretKeyRef: {name: {{ include "paddock.secret" (slice . 0 3) }}, key: {{ index . 3 }}}
{{- end }}

{{/* What all pods have in their spec, except for the account. */}}
{{- define "paddock.pod" -}}
automountServiceAccountToken: {{ .Values.serviceAccount.automountServiceAccountToken }}
enableServiceLinks: false
{{- with concat ((.Values.global).imagePullSecrets | default list) .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "map" . }}{{ .name }}{{ else }}{{ . }}{{ end }}
  {{- end }}
{{- end }}
{{- if .Values.podSecurityContext.enabled }}
securityContext: {{ omit .Values.podSecurityContext "enabled" | toJson }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* What all containers have. */}}
{{- define "paddock.container" -}}
image: {{ include "paddock.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- if .Values.containerSecurityContext.enabled }}
securityContext: {{ omit .Values.containerSecurityContext "enabled" | toJson }}
{{- end }}
{{- end }}
