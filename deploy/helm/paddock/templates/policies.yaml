{{- include "paddock.normalize" . -}}
{{- $v := .Values -}}
{{- if $v.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
{{ include "paddock.metadata" (dict "root" . "name" (include "paddock.serviceAccount" .) "annotations" $v.serviceAccount.annotations) }}
automountServiceAccountToken: {{ $v.serviceAccount.automountServiceAccountToken }}
{{- end }}
{{- if $v.pdb.create }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "paddock.metadata" (dict "root" .) }}
spec:
  {{- if toString (get $v.pdb "minAvailable") }}
  minAvailable: {{ $v.pdb.minAvailable }}
  {{- else }}
  maxUnavailable: {{ toString (get $v.pdb "maxUnavailable") | default 1 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "paddock.selector" (list . "zookeeper") | nindent 6 }}
{{- end }}
{{- if $v.networkPolicy.enabled }}
{{- $release := dict "matchLabels" (include "paddock.selector" (list . "") | fromYaml) }}
{{- $servers := merge (dict "matchExpressions" (list (dict "key" "app.kubernetes.io/component" "operator" "In" "values" (list "zookeeper" "observer")))) $release }}
---
# Probes come from the node, which no policy blocks.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "paddock.metadata" (dict "root" .) }}
spec:
  podSelector: {{ toJson $servers }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: {{ $v.containerPorts.client }}
        {{- if $v.tls.client.enabled }}
        - port: {{ $v.containerPorts.tls }}
        {{- end }}
      {{- if eq (toString $v.networkPolicy.allowExternal) "false" }}
      from:
        - podSelector: {{ toJson $release }}
        - podSelector:
            matchLabels: { {{- include "paddock.fullname" . }}-client: "true"}
        {{- with $v.networkPolicy.ingressNSMatchLabels }}
        - namespaceSelector: {matchLabels: {{ toJson . }}}
          podSelector: {matchLabels: {{ $v.networkPolicy.ingressNSPodMatchLabels | default dict | toJson }}}
        {{- end }}
      {{- end }}
    - ports:
        - port: {{ $v.containerPorts.follower }}
        - port: {{ $v.containerPorts.election }}
      from:
        - podSelector: {{ toJson $servers }}
    - ports:
        - port: {{ $v.containerPorts.adminServer }}
      from:
        - podSelector: {{ toJson $release }}
    {{- if $v.metrics.enabled }}
    - ports:
        - port: {{ $v.containerPorts.metrics }}
        {{- if $v.backup.enabled }}
        - port: 9142
        {{- end }}
    {{- end }}
    {{- with $v.networkPolicy.extraIngress }}
    {{- tpl (toYaml .) $ | nindent 4 }}
    {{- end }}
---
# A namespace that denies by default relies on this. It covers the Jobs and the console too.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "paddock.metadata" (dict "root" . "suffix" "-egress") }}
spec:
  podSelector: {{ toJson $release }}
  policyTypes: [Egress]
  egress:
    {{- if $v.networkPolicy.allowExternalEgress }}
    - {}
    {{- else }}
    - to:
        - podSelector: {{ toJson $release }}
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- if $v.members.record }}
    - ports: [{port: 443}, {port: 6443}] # a policy cannot name the API server
    {{- end }}
    {{- end }}
    {{- with $v.networkPolicy.extraEgress }}
    {{- tpl (toYaml .) $ | nindent 4 }}
    {{- end }}
{{- end }}
