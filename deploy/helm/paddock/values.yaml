# See docs/operate/kubernetes.md for a guide. NAME stands for the prefix of object names, usually RELEASE-zookeeper.
#
# Values have the same names as in the Bitnami ZooKeeper chart. Bitnami values that this chart does not support are
# accepted if they are disabled, empty or at their default. Numbers and "true" may be quoted.
#
# A boolean set to null is false unless its description says otherwise. The chart requires an explicit true or false if
# null would cause related values to be ignored, or would disable a security setting on running servers.

# Number of voting servers, at most 9. null keeps the current number, or means 3 for a new release. 0 stops all pods without
# changing the membership. Always set it when you use "helm template".
replicaCount: null
# Server ID (myid) of pod 0. Do not change it after installation.
minServerId: 1
observers:
  # Number of observers (non-voting servers), behind the Service NAME-observer. Their IDs start at minServerId + 100.
  replicaCount: 0
members:
  # Allow the servers to bootstrap a new ensemble if all of them are empty. null allows it until the first upgrade of a
  # serving release, or always if persistence is disabled. With members.record and persistence, an ensemble that has served
  # never bootstraps again, regardless of this value.
  found: null
  # Create a Role that lets the servers write their bootstrap marker to the ConfigMap NAME-founded, read their StatefulSet
  # and delete their own failed pods. Set to false if you are not allowed to create Roles. Scaling then uses a Helm hook,
  # the Job NAME-members.
  record: true
  # How long the Job NAME-members tries to remove servers from the ensemble, or to add them back.
  timeout: 2m

# The paddock image. A repository or tag that names the Bitnami or SigNoz ZooKeeper image is ignored.
image:
  registry: ""
  repository: paddock
  # Defaults to the chart's appVersion.
  tag: ""
  # Takes precedence over image.tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Replaces "zookeeper" in object names and in the app.kubernetes.io/name label.
nameOverride: ""
# Replaces NAME, the prefix of object names.
fullnameOverride: ""
# DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local
# Labels and annotations for the objects that the chart creates.
commonLabels: {}
commonAnnotations: {}
# Additional Kubernetes objects to deploy. They may contain templates.
extraDeploy: []

# Length of a tick, in milliseconds.
tickTime: 2000
# Ticks that a follower may take to connect to the leader and sync.
initLimit: 10
# Ticks that the leader and a follower wait for each other's responses.
syncLimit: 5
# Maximum connections to one server from one client address. 0 is unlimited.
maxClientCnxns: 60
# Maximum session timeout, in milliseconds.
maxSessionTimeout: 40000
# Four-letter words to enable (4lw.commands.whitelist).
fourlwCommandsWhitelist: srvr, mntr, ruok
# Bind the quorum and election ports to all interfaces. Keep this enabled, because a new pod's hostname may still resolve to
# the previous pod's address.
listenOnAllIPs: true
# ERROR, WARN, INFO, DEBUG or TRACE.
logLevel: INFO
# Transactions between snapshots. null uses the server's default.
snapCount: null
# Maximum space to preallocate in the transaction log, in KiB. null uses the server's default.
preAllocSize: null
autopurge:
  # Hours between purges of old snapshots and transaction logs. 0 disables purging.
  purgeInterval: 1
  # Number of snapshots to keep. Setting it disables time-based retention, unless "configuration" sets autopurge.history.
  snapRetainCount: null
# Additional zoo.cfg settings, one KEY=VALUE per line. They override the settings generated from other values. Settings that
# the chart manages, such as server.N, dataDir and clientPort, are rejected. A new value replaces all earlier lines.
configuration: ""
# JVM flags from an Apache ZooKeeper deployment. paddock applies the -D system properties. -Xmx does not cap memory, but can
# lower the threshold of the memory warning.
jvmFlags: ""
# Additional environment variables for the servers.
extraEnvVars: []
# Name of a ConfigMap with additional environment variables for the servers.
extraEnvVarsCM: ""
# Name of a Secret with additional environment variables for the servers.
extraEnvVarsSecret: ""

admin:
  # Identities with full access to the admin server, in addition to the built-in user digest:operator.
  operators: []
  # Allow only operators to make changes through the admin server. Otherwise znode ACLs control access, and the default open
  # ACLs allow anyone who can reach the port.
  operatorsOnly: null
  # Name of a Secret with the password of digest:operator in the key operator-password. If empty, the chart generates the
  # Secret NAME-admin.
  existingSecret: ""

auth:
  # SASL (DIGEST-MD5) authentication of clients.
  client:
    enabled: null
    # Reject unauthenticated clients when auth.client.enabled is set. null means true, or false for a release migrated from
    # the Bitnami chart.
    required: null
    # Comma-separated usernames that clients can authenticate as.
    serverUsers: ""
    # Comma-separated passwords, in the order of serverUsers. If empty, they are generated once and stored in the Secret
    # NAME-client-auth.
    serverPasswords: ""
    # User for the web console, and for zkCli.sh and "paddock undo" in the pods. It must be listed in serverUsers.
    clientUser: ""
    # Password of clientUser. Defaults to that user's entry in serverPasswords.
    clientPassword: ""
    # Name of a Secret with the keys server-password and client-password, replacing serverPasswords and clientPassword.
    existingSecret: ""
  # SASL authentication between servers. Enabling it on a running ensemble takes three upgrades; see
  # docs/operate/kubernetes.md#tls-and-sasl-between-the-servers.
  quorum:
    enabled: null
    # Comma-separated usernames that a server accepts from its peers.
    serverUsers: ""
    # Comma-separated passwords, in the order of serverUsers. If empty, they are generated once and stored in the Secret
    # NAME-quorum-auth.
    serverPasswords: ""
    # User that a server authenticates as when it connects to a peer. It must be listed in serverUsers.
    learnerUser: ""
    # Password of learnerUser. Defaults to that user's entry in serverPasswords.
    learnerPassword: ""
    # Name of a Secret with the keys quorum-server-password and quorum-learner-password, replacing serverPasswords and
    # learnerPassword.
    existingSecret: ""

tls:
  # TLS for clients. The plaintext port stays open unless you set service.disableBaseClientPort.
  client:
    enabled: null
    # Name of a Secret with tls.key, tls.crt and ca.crt. If keystorePassword or passwordsSecretName is set, the Secret may
    # contain a Java key store and trust store instead.
    existingSecret: ""
    # Generate a CA and a certificate, valid for ten years, if existingSecret is empty. A release migrated from the Bitnami
    # chart keeps its certificate in the Secret NAME-client-crt, which is valid for only one year.
    autoGenerated: false
    # Whether clients must present a certificate: none, want (optional) or need (required). null means none.
    auth: null
    # Keys in existingSecret that hold the Java key store and trust store.
    existingSecretKeystoreKey: zookeeper.keystore.jks
    existingSecretTruststoreKey: zookeeper.truststore.jks
    # Passwords of the Java key store and trust store.
    keystorePassword: ""
    truststorePassword: ""
    # Name of a Secret with the store passwords, replacing keystorePassword and truststorePassword.
    passwordsSecretName: ""
    # Keys in passwordsSecretName that hold the store passwords.
    passwordsSecretKeystoreKey: keystore-password
    passwordsSecretTruststoreKey: truststore-password
  # TLS between servers. Enabling it on a running ensemble takes three upgrades; see
  # docs/operate/kubernetes.md#tls-and-sasl-between-the-servers.
  quorum:
    enabled: null
    # Name of a Secret with tls.key, tls.crt and ca.crt. If keystorePassword or passwordsSecretName is set, the Secret may
    # contain a Java key store and trust store instead.
    existingSecret: ""
    # Generate a CA and a certificate, valid for ten years, if existingSecret is empty. A release migrated from the Bitnami
    # chart keeps its certificate in the Secret NAME-quorum-crt, which is valid for only one year.
    autoGenerated: false
    # Whether a connecting server must present a certificate: none, want (optional) or need (required).
    auth: need
    # Keys in existingSecret that hold the Java key store and trust store.
    existingSecretKeystoreKey: zookeeper.keystore.jks
    existingSecretTruststoreKey: zookeeper.truststore.jks
    # Passwords of the Java key store and trust store.
    keystorePassword: ""
    truststorePassword: ""
    # Name of a Secret with the store passwords, replacing keystorePassword and truststorePassword.
    passwordsSecretName: ""
    # Keys in passwordsSecretName that hold the store passwords.
    passwordsSecretKeystoreKey: keystore-password
    passwordsSecretTruststoreKey: truststore-password

# Ports that the servers listen on. "follower" is the quorum port.
containerPorts: {client: 2181, tls: 3181, follower: 2888, election: 3888, adminServer: 8080, metrics: 9141}
# The Service that clients connect to.
service:
  type: ClusterIP
  ports: {client: 2181, tls: 3181, follower: 2888, election: 3888}
  # Remove the plaintext client port from the Services and bind it to localhost. Requires tls.client.enabled.
  disableBaseClientPort: null
  annotations: {}
  # nodePorts and externalTrafficPolicy apply only to the types NodePort and LoadBalancer.
  nodePorts: {client: "", tls: ""}
  externalTrafficPolicy: ""
  # The three loadBalancer values apply only to the type LoadBalancer.
  loadBalancerClass: ""
  loadBalancerIP: ""
  loadBalancerSourceRanges: []
  clusterIP: ""
  sessionAffinity: ""
  sessionAffinityConfig: {}
  extraPorts: []
  # The headless Service that gives each pod its hostname.
  headless:
    annotations: {}
    # Replaces the name NAME-headless. It cannot be changed after installation.
    servicenameOverride: ""

networkPolicy:
  # Create NetworkPolicies. Pods outside the release can then reach only the servers' client and metrics ports.
  enabled: true
  # Allow client connections from any source. null means true. false allows only the release's own pods, pods in its
  # namespace with the label NAME-client=true, and pods selected by ingressNSMatchLabels.
  allowExternal: null
  # When allowExternal is false, also allow clients from namespaces with these labels.
  ingressNSMatchLabels: {}
  # In the namespaces selected by ingressNSMatchLabels, allow only pods with these labels.
  ingressNSPodMatchLabels: {}
  # Additional ingress rules for the servers.
  extraIngress: []
  # Allow all outbound traffic. If false, the release's pods can reach only each other and DNS. With members.record, they
  # can also reach ports 443 and 6443 on any host, for the Kubernetes API.
  allowExternalEgress: true
  # Additional egress rules. If allowExternalEgress is false, S3 backups and restores require one.
  extraEgress: []

metrics:
  # Serve Prometheus metrics on containerPorts.metrics. The other metrics values require this.
  enabled: false
  service:
    # Create the Service NAME-metrics, and NAME-backup for the backup sidecars. Both have prometheus.io annotations.
    # They are always created if serviceMonitor.enabled is set.
    enabled: true
    type: ClusterIP
    port: 9141
    annotations: {}
  # A ServiceMonitor for the Prometheus Operator.
  serviceMonitor:
    enabled: false
    namespace: ""
    interval: ""
    scrapeTimeout: ""
    additionalLabels: {}
    relabelings: []
    metricRelabelings: []
    # Labels for the ServiceMonitor itself, merged with additionalLabels.
    selector: {}
    honorLabels: false
    jobLabel: ""
    # scheme and tlsConfig apply only to the servers. The backup sidecars serve plain HTTP.
    scheme: ""
    tlsConfig: {}
  # A PrometheusRule for the Prometheus Operator. It is created only if "rules" is not empty.
  prometheusRule:
    enabled: false
    namespace: ""
    additionalLabels: {}
    rules: []

# Scheduled backups. A sidecar in each voter's pod runs "paddock backup", and all of them share one destination.
backup:
  enabled: null
  # S3 destination, as s3://BUCKET/PREFIX. Set either target or existingClaim.
  target: ""
  # Name of a PersistentVolumeClaim to back up to. All voters must be able to mount it at once.
  existingClaim: ""
  # Interval between backups.
  every: 1h
  # Retention period. Use "off" if the S3 credentials cannot delete objects, and expire backups with a lifecycle rule.
  keepFor: 168h
  # Name of a Secret with environment variables for S3, such as AWS_ACCESS_KEY_ID, AWS_ENDPOINT_URL and AWS_S3_SSE.
  # HTTPS_PROXY also belongs here, because extraEnvVars does not apply to the sidecar.
  existingSecret: ""
  # Mounts of extraVolumes in the sidecar, such as a private CA for AWS_CA_BUNDLE. Restores run in the server's
  # container, so repeat that mount in the top-level extraVolumeMounts.
  extraVolumeMounts: []
  resources:
    requests: {cpu: 50m, memory: 128Mi}

# Initialize a new release from a backup. Only the ensemble's first start restores it.
restore:
  # Backup to restore: s3://BUCKET/PREFIX, or a path in the voters' pods. With backup.enabled, backup.existingClaim is
  # mounted at /backup, and each release's backups are in /backup/NAME.
  from: ""
  # Zxid or time to restore to, in quotes. Defaults to the end of the backup. A later time fails.
  at: ""
  # Name of a Secret with environment variables for reading the backup from S3. If set, the server containers use it instead
  # of backup.existingSecret.
  existingSecret: ""

# The web console, behind the Service NAME-console.
console:
  enabled: false
  # If false, console users can edit znodes. They can also close sessions as digest:operator, unless tls.client.enabled is
  # set.
  readOnly: true
  # Name of a Secret with the login token in the key "token". If empty, the chart generates the Secret NAME-console.
  existingSecret: ""
  # Hostnames that browsers use to reach the console, in addition to localhost and the names of its Service.
  allowedHosts: []
  resources:
    requests: {cpu: 50m, memory: 64Mi}

# The servers' volumes. Kubernetes does not allow persistence values to change after installation.
persistence:
  # If false, the data is in emptyDir volumes, and replacing a majority of the pods at once can lose writes.
  enabled: true
  size: 8Gi
  # Empty uses the default storage class. "-" requests a volume without a class.
  storageClass: ""
  accessModes: [ReadWriteOnce]
  annotations: {}
  labels: {}
  selector: {}
  # Name of an existing PersistentVolumeClaim for the data. Requires replicaCount=1 and no observers.
  existingClaim: ""
  # The transaction log volume. It is used only if the top-level value dataLogDir is set.
  dataLogDir:
    size: 8Gi
    selector: {}
    existingClaim: ""
# Mount path of a separate volume for transaction logs. If empty, they are on the data volume. It cannot be added or removed
# after installation.
dataLogDir: ""
# Must be Parallel if there is more than one voter. It cannot be changed after installation.
podManagementPolicy: Parallel

# An init container that makes the servers' user the owner of the volumes, for storage that ignores fsGroup. Its image must
# contain chown. It is omitted if runAsUser is "auto" (assigned by the platform), either here or in the top-level
# containerSecurityContext.
volumePermissions:
  enabled: false
  image: {registry: "", repository: busybox, tag: stable, digest: "", pullPolicy: IfNotPresent, pullSecrets: []}
  containerSecurityContext: {enabled: true, runAsUser: 0}
  resources: {}
  resourcesPreset: nano

updateStrategy:
  # RollingUpdate or OnDelete.
  type: RollingUpdate
  rollingUpdate: {partition: 0}
revisionHistoryLimit: 10

# Resource requests and limits of each server. If resources and resourcesPreset are both empty, a server requests 250m of
# CPU and heapSize MiB of memory, but a release migrated from the Bitnami chart keeps its previous resources.
resources: {}
# Bitnami resource preset to use if resources is empty: none, nano, micro, small, medium, large, xlarge or 2xlarge.
resourcesPreset: ""
# Default memory request of each server, in MiB. It does not limit memory use.
heapSize: 1024

# The PodDisruptionBudget for the voters.
pdb:
  create: true
  # Takes precedence over maxUnavailable. If both are empty, maxUnavailable is 1.
  minAvailable: ""
  maxUnavailable: ""

# How to spread the servers across nodes. Empty requires an even spread, "soft" only prefers one, and "hard" allows at most
# one voter and one observer per node. For a release migrated from the Bitnami chart, empty means "soft".
podAntiAffinityPreset: ""
# Prefer ("soft") or require ("hard") that the servers run on the same node.
podAffinityPreset: ""
# Prefer (type "soft") or require (type "hard") nodes whose label "key" has one of "values".
nodeAffinityPreset: {type: "", key: "", values: []}
# Affinity of the server pods. It replaces the affinity rules generated by the three presets.
affinity: {}
# Spread constraints of the server pods. They replace the even spread described under podAntiAffinityPreset.
topologySpreadConstraints: []
# The pod spec fields from nodeSelector to automountServiceAccountToken apply to the servers, the Jobs and the console.
nodeSelector: {}
tolerations: []
priorityClassName: ""
schedulerName: ""
hostAliases: []
dnsPolicy: ""
dnsConfig: {}
enableServiceLinks: false
automountServiceAccountToken: false
# Labels and annotations for the pods of the servers and the Jobs.
podLabels: {}
podAnnotations: {}
# Additional containers, volumes and mounts for the server pods. The data volume is named "data".
sidecars: []
initContainers: []
extraVolumes: []
extraVolumeMounts: []

serviceAccount:
  # Create a service account for the servers.
  create: true
  # Defaults to NAME, or to "default" if serviceAccount.create is false.
  name: ""
  # To bind the Role of members.record to a service account that the chart does not create, repeat the account's name here.
  # Any pod that uses that account can then delete the server pods.
  grantTo: ""
  annotations: {}
  automountServiceAccountToken: false
# On OpenShift, the chart omits runAsUser, runAsGroup and fsGroup from the security contexts, unless the release already
# runs with a fixed user. Set global.compatibility.openshift.adaptSecurityContext to "disabled" to keep them, or to "force"
# to omit them on any platform.
podSecurityContext:
  enabled: true
  fsGroup: 1001
  fsGroupChangePolicy: OnRootMismatch
containerSecurityContext:
  # If false, "helm upgrade" still keeps the servers' current user, so that they can write their files. New releases and
  # "helm template" use Bitnami's user 1001 if podSecurityContext sets fsGroup but not runAsUser.
  enabled: true
  runAsUser: 1001
  runAsGroup: 1001
  runAsNonRoot: true
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}

# The default startup probe gives a server ten minutes to load its data.
startupProbe: {enabled: true, periodSeconds: 2, failureThreshold: 300}
# The liveness probe (/livez) passes without a quorum, because a restart would not restore the quorum.
livenessProbe: {enabled: true, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
# The readiness probe (/readyz) passes while the server has a leader and accepts clients.
readinessProbe: {enabled: true, periodSeconds: 2, timeoutSeconds: 2}
# Custom probes replace the built-in ones. A probe that runs sh or bash requires an image tag that ends in -shell.
customStartupProbe: {}
customLivenessProbe: {}
customReadinessProbe: {}
# Lifecycle hooks of the server container. A preStop hook replaces the preStopSeconds delay.
lifecycleHooks: {}
# Seconds that a pod must be ready before a rolling update continues.
minReadySeconds: 5
# Seconds to wait before SIGTERM, so that the Service stops sending clients to the pod. It must be less than
# terminationGracePeriodSeconds, to leave a leader time to transfer leadership.
preStopSeconds: 5
terminationGracePeriodSeconds: 30
