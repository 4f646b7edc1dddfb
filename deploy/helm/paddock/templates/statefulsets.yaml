{{- include "paddock.normalize" . -}}
{{- $v := .Values -}}
{{- $name := include "paddock.fullname" . -}}
{{- $plan := include "paddock.plan" . | fromJson -}}
{{- $tls := pick $v.tls "client" "quorum" -}}
{{- $volumes := dict "data" $v.persistence -}}
{{- if $v.dataLogDir }}{{ $_ := set $volumes "data-log" $v.persistence.dataLogDir }}{{ end -}}
{{- /* With "auto" the platform chooses the user. That user is not root, so chown could not change an owner. */ -}}
{{- $users := list $v.containerSecurityContext.runAsUser ($v.volumePermissions.containerSecurityContext).runAsUser -}}
{{- $chowns := and $v.volumePermissions.enabled (not (has "auto" $users)) -}}

{{- range $component, $servers := dict "zookeeper" $plan.voters "observer" $plan.observers }}
{{- if $servers }}
{{- $votes := eq $component "zookeeper" }}
{{- $suffix := $votes | ternary "" "-observer" }}
{{- $selector := include "paddock.selector" (list $ $component) | fromYaml }}
{{- $backup := and $votes $v.backup.enabled }}
{{- $restoreKeys := and $votes $v.restore.existingSecret }}
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "paddock.metadata" (dict "root" $ "suffix" $suffix "component" $component) }}
spec:
  serviceName: {{ $votes | ternary (include "paddock.headless" $) (print $name "-observer-headless") }}
  replicas: {{ $plan.parked | ternary 0 (len $servers) }}
  podManagementPolicy: {{ $v.podManagementPolicy }}
  minReadySeconds: {{ $v.minReadySeconds }}
  revisionHistoryLimit: {{ $v.revisionHistoryLimit }}
  updateStrategy:
    type: {{ $v.updateStrategy.type }}
    {{- if eq $v.updateStrategy.type "RollingUpdate" }}
    rollingUpdate: # without this field, a deleted pod comes back with its old template
      partition: {{ ($v.updateStrategy.rollingUpdate).partition | default 0 }}
    {{- end }}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      {{- /* A new password restarts the pods. The annotation also marks them as this chart's. */}}
      {{- $passwords := list (get $v.auth.client "serverPasswords") (get $v.auth.quorum "serverPasswords") (get $v.auth.quorum "learnerPassword") | toJson | sha256sum | trunc 4 }}
      {{- $annotations := dict "paddock/secrets" $passwords "paddock/overriding" (include "paddock.overriding" (list $ $plan)) }}
      {{- include "paddock.podMetadata" (list $ $component $annotations) | nindent 6 }}
    spec:
      serviceAccountName: {{ include "paddock.serviceAccount" $ }}
      terminationGracePeriodSeconds: {{ $v.terminationGracePeriodSeconds }}
      {{- include "paddock.pod" $ | nindent 6 }}
      {{- include "paddock.placement" (list $ $plan $selector) | indent 6 }}
      {{- if or $chowns $v.initContainers }}
      initContainers:
        {{- with $v.volumePermissions }}{{ if $chowns }}
        - name: volume-permissions
          image: {{ include "paddock.imageName" (list $ .image) | quote }}
          imagePullPolicy: {{ .image.pullPolicy }}
          {{- include "paddock.securityContext" (list $ .containerSecurityContext) | indent 10 }}
          {{- $ofServer := include "paddock.container" $ | fromYaml | list }}
          {{- $user := include "paddock.userOf" (dict "spec" (set (include "paddock.pod" $ | fromYaml) "containers" $ofServer)) }}
          command: [chown, -R, "{{ $user | default $v.containerSecurityContext.runAsUser | int }}:{{ int $v.podSecurityContext.fsGroup }}"{{ range $volume, $_ := $volumes }}, /volumes/{{ $volume }}{{ end }}]
          resources: {{ include "paddock.resources" (list (dict "Values" .) dict) }}
          volumeMounts:
            {{- range $volume, $_ := $volumes }}
            - {name: {{ $volume }}, mountPath: /volumes/{{ $volume }}}
            {{- end }}
        {{- end }}{{ end }}
        {{- with $v.initContainers }}
        {{- include "paddock.render" (list $ .) | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: zookeeper
          {{- include "paddock.container" $ | nindent 10 }}
          env:
            {{- include "paddock.variables" (list $ $plan (first $servers).id) | nindent 12 }}
            {{- if and $votes $v.restore.from }}
            - {name: ZOO_RESTORE_FROM, value: {{ quote $v.restore.from }}}
            - {name: ZOO_RESTORE_AT, value: {{ quote $v.restore.at }}}
            {{- end }}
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
          {{- $own := merge (dict "httpGet" (dict "path" $path "port" "http-admin")) (omit (get $v $probe) "enabled" "probeCommandTimeout") }}
          {{- with get $v (print "custom" (title $probe)) | default (and (get $v $probe).enabled $own) }}
          {{ $probe }}: {{ include "paddock.render" (list $ .) | fromYaml | toJson }}
          {{- end }}
          {{- end }}
          {{- $hooks := include "paddock.render" (list $ $v.lifecycleHooks) | fromYaml }}
          {{- if or $hooks $v.preStopSeconds }}
          lifecycle:
            {{- include "paddock.fields" (list $ $hooks "postStart" "preStop") | indent 12 }}
            {{- if and $v.preStopSeconds (not $hooks.preStop) }}
            preStop:
              sleep: {seconds: {{ $v.preStopSeconds }}}
            {{- end }}
          {{- end }}
          resources: {{ include "paddock.resources" (list $ $plan) }}
          volumeMounts:
            - {name: data, mountPath: /bitnami/zookeeper}
            {{- with $v.dataLogDir }}
            - {name: data-log, mountPath: {{ quote . }}}
            {{- end }}
            - {name: conf, mountPath: /conf}
            {{- if $v.members.record }}
            - {name: record, mountPath: /record, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
            {{- range $side, $t := $tls }}{{ if $t.enabled }}
            - {name: tls-{{ $side }}, mountPath: /tls/{{ $side }}, readOnly: true}
            {{- end }}{{ end }}
            {{- if and $backup $v.backup.existingClaim }}
            - {name: backup, mountPath: /backup, readOnly: true} # for "paddock container recover --from"
            {{- end }}
            {{- with $v.extraVolumeMounts }}
            {{- include "paddock.render" (list $ .) | nindent 12 }}
            {{- end }}
          {{- $secrets := list (and $backup (not $restoreKeys) $v.backup.existingSecret) $v.extraEnvVarsSecret | compact }}
          {{- if or $secrets $v.extraEnvVarsCM $restoreKeys }}
          envFrom:
            {{- with $v.extraEnvVarsCM }}
            - configMapRef: {name: {{ tpl . $ }}}
            {{- end }}
            {{- range $secrets }}
            - secretRef: {name: {{ tpl . $ }}}
            {{- end }}
            {{- with $restoreKeys }}
            - secretRef: {name: {{ . }}, optional: true} # the pods must also start when it has been deleted
            {{- end }}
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
            {{- if and $v.backup.keepFor (ne (toString $v.backup.keepFor) "off") }}
            - --keep-for={{ $v.backup.keepFor }}
            {{- end }}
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
            {{- with $v.backup.extraVolumeMounts }}
            {{- include "paddock.render" (list $ .) | nindent 12 }}
            {{- end }}
        {{- end }}
        {{- with $v.sidecars }}
        {{- include "paddock.render" (list $ .) | nindent 8 }}
        {{- end }}
      volumes:
        {{- /* Containers that were written for bitnami's chart may mount this volume. */}}
        {{- if and (list $v.sidecars $v.initContainers $v.extraVolumeMounts | toJson | contains "empty-dir") (not (toJson $v.extraVolumes | contains "empty-dir")) }}
        - {name: empty-dir, emptyDir: {}}
        {{- end }}
        - {name: conf, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        {{- if $v.members.record }}
        {{- include "paddock.recordVolume" ($plan.record | ternary (print $name "-founded") "") | nindent 8 }}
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
        {{- range $side, $t := $tls }}{{ if $t.enabled }}
        {{- include "paddock.storesVolume" (list $ $side) | nindent 8 }}
        {{- end }}{{ end }}
        {{- if and $backup $v.backup.existingClaim }}
        - {name: backup, persistentVolumeClaim: {claimName: {{ $v.backup.existingClaim }}}}
        {{- end }}
        {{- with $v.extraVolumes }}
        {{- include "paddock.render" (list $ .) | nindent 8 }}
        {{- end }}
  {{- with $claims }}
  volumeClaimTemplates:
    {{- range $volume, $p := . }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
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
