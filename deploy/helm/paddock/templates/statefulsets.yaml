{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $plan := include "paddock.plan" . | fromJson -}}
{{- $preset := $v.podAntiAffinityPreset | default ($plan.inherited | ternary "soft" "") -}}
{{- $volumes := dict "data" $v.persistence -}}
{{- if $v.dataLogDir }}{{ $_ := set $volumes "data-log" $v.persistence.dataLogDir }}{{ end -}}

{{- range $component, $servers := dict "zookeeper" $plan.voters "observer" $plan.observers }}
{{- if $servers }}
{{- $votes := eq $component "zookeeper" }}
{{- $suffix := $votes | ternary "" "-observer" }}
{{- $selector := include "paddock.selector" (list $ $component) | fromYaml }}
{{- $backup := and $votes $v.backup.enabled }}
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "paddock.metadata" (dict "root" $ "suffix" $suffix "component" $component) }}
spec:
  serviceName: {{ $name }}{{ $suffix }}-headless
  replicas: {{ len $servers }}
  podManagementPolicy: {{ $v.podManagementPolicy }}
  minReadySeconds: {{ $v.minReadySeconds }}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge dict $selector $v.podLabels $v.commonLabels | toJson }}
      annotations:
        # A new password restarts the pods. The key also marks them as this chart's.
        paddock/secrets: {{ list $v.auth.client.serverPasswords $v.auth.quorum.serverPasswords $v.auth.quorum.learnerPassword | toJson | sha256sum | trunc 4 | quote }}
        {{- with $v.podAnnotations }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "paddock.serviceAccount" $ }}
      terminationGracePeriodSeconds: {{ $v.terminationGracePeriodSeconds }}
      {{- include "paddock.pod" $ | nindent 6 }}
      {{- if $v.affinity }}
      affinity: {{ tpl (toYaml $v.affinity) $ | fromYaml | toJson }}
      {{- else if eq $preset "hard" }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {{ toJson $selector }}}
      {{- end }}
      topologySpreadConstraints:
        {{- with $v.topologySpreadConstraints }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- else }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: {{ eq $preset "soft" | ternary "ScheduleAnyway" "DoNotSchedule" }}
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {{ toJson $selector }}}
        {{- end }}
      containers:
        - name: zookeeper
          {{- include "paddock.container" $ | nindent 10 }}
          env:
            {{- include "paddock.variables" (list $ $plan (first $servers).id) | nindent 12 }}
          ports:
            {{- if not $v.service.disableBaseClientPort }}
            - {name: client, containerPort: {{ $v.containerPorts.client }}}
            {{- end }}
            {{- if $v.tls.client.enabled }}
            - {name: client-tls, containerPort: {{ $v.containerPorts.tls }}}
            {{- end }}
            - {name: follower, containerPort: {{ $v.containerPorts.follower }}}
            - {name: election, containerPort: {{ $v.containerPorts.election }}}
            - {name: http-admin, containerPort: {{ $v.containerPorts.adminServer }}}
            {{- if $v.metrics.enabled }}
            - {name: metrics, containerPort: {{ $v.containerPorts.metrics }}}
            {{- end }}
          {{- range $probe, $path := dict "startupProbe" "/livez" "livenessProbe" "/livez" "readinessProbe" "/readyz" }}
          {{- with get $v $probe }}{{ if .enabled }}
          {{ $probe }}: {{ merge (dict "httpGet" (dict "path" $path "port" "http-admin")) (omit . "enabled") | toJson }}
          {{- end }}{{ end }}
          {{- end }}
          {{- with $v.preStopSeconds }}
          lifecycle:
            preStop:
              sleep: {seconds: {{ . }}}
          {{- end }}
          resources: {{ $v.resources | default (dict "requests" (dict "cpu" "250m" "memory" (printf "%dMi" (int $v.heapSize)))) | toJson }}
          volumeMounts:
            - {name: data, mountPath: /bitnami/zookeeper}
            {{- with $v.dataLogDir }}
            - {name: data-log, mountPath: {{ quote . }}}
            {{- end }}
            - {name: conf, mountPath: /conf}
            {{- if $plan.record }}
            - {name: record, mountPath: /record, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
            {{- range $side, $t := $v.tls }}{{ if $t.enabled }}
            - {name: tls-{{ $side }}, mountPath: /tls/{{ $side }}, readOnly: true}
            {{- end }}{{ end }}
            {{- if and $backup $v.backup.existingClaim }}
            - {name: backup, mountPath: /backup, readOnly: true} # for "paddock container recover --from"
            {{- end }}
            {{- with $v.extraVolumeMounts }}
            {{- tpl (toYaml .) $ | nindent 12 }}
            {{- end }}
          {{- if and $backup $v.backup.existingSecret }}
          envFrom: # likewise
            - secretRef: {name: {{ $v.backup.existingSecret }}}
          {{- end }}
        {{- if $backup }}
        - name: backup
          {{- include "paddock.container" $ | nindent 10 }}
          args:
            - backup
            - {{ $v.backup.target | default (print "/backup/" $name) | quote }}
            - --from=/bitnami/zookeeper/data{{ with $v.dataLogDir }},{{ . }}{{ end }}
            - --server=127.0.0.1:{{ $v.containerPorts.client }}
            - --every={{ $v.backup.every }}
            - --keep-for={{ $v.backup.keepFor }}
            {{- if $v.metrics.enabled }}
            - --metrics=:9142
          ports:
            - {name: backup-metrics, containerPort: 9142}
            {{- end }}
          {{- with $v.backup.existingSecret }}
          envFrom:
            - secretRef: {name: {{ . }}}
          {{- end }}
          resources: {{ toJson $v.backup.resources }}
          volumeMounts:
            - {name: data, mountPath: /bitnami/zookeeper, readOnly: true}
            {{- with $v.dataLogDir }}
            - {name: data-log, mountPath: {{ quote . }}, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
            {{- if $v.backup.existingClaim }}
            - {name: backup, mountPath: /backup}
            {{- end }}
        {{- end }}
      volumes:
        - {name: conf, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        {{- if $plan.record }}
        - name: record
          projected:
            sources:
              - configMap: {name: {{ $name }}-founded}
              - configMap: {name: kube-root-ca.crt}
              - serviceAccountToken: {path: token}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
        {{- end }}
        {{- $claims := dict }}
        {{- range $volume, $p := $volumes }}
        {{- if not $v.persistence.enabled }}
        - {name: {{ $volume }}, emptyDir: {}}
        {{- else if $p.existingClaim }}
        - {name: {{ $volume }}, persistentVolumeClaim: {claimName: {{ tpl $p.existingClaim $ }}}}
        {{- else }}{{ $_ := set $claims $volume $p }}
        {{- end }}
        {{- end }}
        {{- range $side, $t := $v.tls }}{{ if $t.enabled }}
        {{- include "paddock.storesVolume" (list $ $side) | nindent 8 }}
        {{- end }}{{ end }}
        {{- if and $backup $v.backup.existingClaim }}
        - {name: backup, persistentVolumeClaim: {claimName: {{ $v.backup.existingClaim }}}}
        {{- end }}
        {{- with $v.extraVolumes }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
  {{- with $claims }}
  volumeClaimTemplates:
    {{- range $volume, $p := . }}
    - metadata:
        name: {{ $volume }}
        {{- range $key := list "annotations" "labels" }}{{ with get $v.persistence $key }}
        {{ $key }}: {{ tpl (toYaml .) $ | fromYaml | toJson }}
        {{- end }}{{ end }}
      spec:
        accessModes: {{ toJson $v.persistence.accessModes }}
        resources:
          requests: {storage: {{ quote $p.size }}}
        {{- with ($v.global).storageClass | default $v.persistence.storageClass | default ($v.global).defaultStorageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        {{- with $p.selector }}
        selector: {{ toJson . }}
        {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
