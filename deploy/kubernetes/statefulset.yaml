apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: paddock
spec:
  serviceName: paddock-peers
  replicas: 3 # as many as ZOO_SERVERS has
  ordinals:
    start: 1 # the pod paddock-N is server N
  podManagementPolicy: Parallel # no server is ready before a quorum runs
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: paddock
  template:
    metadata:
      labels:
        app.kubernetes.io/name: paddock
    spec:
      serviceAccountName: paddock
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: paddock
      containers:
        - name: paddock
          image: paddock:0.14.0 # replace with its name in your registry
          env:
            - name: ZOO_MY_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: ZOO_SERVERS
              value: >-
                server.1=paddock-1.paddock-peers:2888:3888;2181
                server.2=paddock-2.paddock-peers:2888:3888;2181
                server.3=paddock-3.paddock-peers:2888:3888;2181
            - name: ZOO_STANDALONE_ENABLED # or no pod could join a single one
              value: "false"
            - name: ZOO_FOUNDED_CONFIGMAP
              value: paddock-founded
            - name: ZOO_STATEFULSET
              value: paddock
            - name: ZOO_DATA_LOG_DIR
              value: /data
            - name: ZOO_4LW_COMMANDS_WHITELIST
              value: srvr,ruok,mntr
            # DNS may still have the address of the previous pod. Not every cluster enforces the network policy.
            - name: ZOO_CFG_EXTRA
              value: quorumListenOnAllIPs=true admin.snapshot.enabled=false admin.operatorsOnly=true
          ports:
            - {name: client, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: admin, containerPort: 8080}
          startupProbe: # allows ten minutes to load the data
            httpGet: {path: /livez, port: admin}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe: # passes without a quorum, which a restart would not bring back
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # The Service drops the pod during this pause. On the SIGTERM that follows, a leader hands over and then stops.
            preStop:
              sleep: {seconds: 5}
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: conf, mountPath: /conf}
            - {name: record, mountPath: /record, readOnly: true}
            - {name: tmp, mountPath: /tmp} # for paddock restore --admin
      volumes:
        - name: tmp
          emptyDir: {}
        - name: conf
          emptyDir: {}
        - name: record
          projected:
            sources:
              - configMap: {name: paddock-founded}
              - configMap: {name: kube-root-ca.crt}
              - serviceAccountToken: {path: token}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
