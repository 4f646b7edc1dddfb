{{- include "paddock.normalize" . -}}
{{- $v := .Values -}}
{{- if $v.console.enabled }}
{{- $name := printf "%s-console" (include "paddock.fullname" .) }}
{{- $voters := (include "paddock.plan" . | fromJson).voters }}
{{- $selector := include "paddock.selector" (list . "console") | fromYaml }}
{{- $tls := $v.tls.client.enabled | default false }}
apiVersion: v1
kind: Service
{{ include "paddock.metadata" (dict "root" . "name" $name "component" "console") }}
spec:
  selector: {{ toJson $selector }}
  ports:
    - {name: http, port: 9998, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
{{ include "paddock.metadata" (dict "root" . "name" $name "component" "console") }}
spec:
  replicas: 1 # logins and sessions are in its memory
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge dict $selector ($v.commonLabels | default dict) | toJson }}
    spec:
      {{- include "paddock.pod" . | nindent 6 }}
      containers:
        - name: console
          {{- include "paddock.container" . | nindent 10 }}
          args:
            - console
            - --listen=0.0.0.0:9998
            - --token-file=/secrets/token
            - --server={{ include "paddock.addresses" (list $voters ($tls | ternary $v.containerPorts.tls $v.containerPorts.client)) }}
            {{- $long := printf "%s.%s" $name .Release.Namespace }}
            {{- range concat (list $name $long (print $long ".svc") (print $long ".svc." $v.clusterDomain)) ($v.console.allowedHosts | default list) }}
            - --allow-host={{ . }}
            {{- end }}
            {{- if $v.auth.client.enabled }}
            - --sasl-user={{ $v.auth.client.clientUser }}
            - --sasl-password-file=/secrets/client-password
            {{- end }}
            {{- if $tls }}
            {{- $flags := dict "trustStore.location" "truststore" "trustStore.passwordPath" "truststore-password-file" }}
            {{- if eq (toString $v.tls.client.auth) "need" }}
            {{- $flags = merge $flags (dict "keyStore.location" "keystore" "keyStore.certificatePath" "cert" "keyStore.passwordPath" "keystore-password-file") }}
            {{- end }}
            {{- range $key, $file := include "paddock.stores" (list . "client") | fromYaml }}{{ with get $flags $key }}
            - --tls-{{ . }}={{ $file }}
            {{- end }}{{ end }}
            {{- end }}
            {{- if $v.console.readOnly }}
            - --read-only
            {{- else if not $tls }}{{/* With TLS the console sends no password over plain HTTP. */}}
            - --admin=http://{{ include "paddock.addresses" (list $voters $v.containerPorts.adminServer) | replace "," ",http://" }}
            - --auth=digest:operator:$(PASSWORD)
          env:
            {{- include "paddock.secretVariable" (list . $v.admin.existingSecret "-admin" "operator-password" "PASSWORD") | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 9998}
          readinessProbe:
            tcpSocket: {port: http}
          resources: {{ toJson $v.console.resources }}
          volumeMounts:
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $tls }}
            - {name: tls-client, mountPath: /tls/client, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: {{ include "paddock.secret" (list . $v.console.existingSecret "-console") }}
                  items: [{key: token, path: token}]
              {{- if $v.auth.client.enabled }}
              - secret:
                  name: {{ include "paddock.secret" (list . $v.auth.client.existingSecret "-client-auth") }}
                  items: [{key: client-password, path: client-password}]
              {{- end }}
        {{- if $tls }}
        {{- include "paddock.storesVolume" (list . "client") | nindent 8 }}
        {{- end }}
{{- end }}
