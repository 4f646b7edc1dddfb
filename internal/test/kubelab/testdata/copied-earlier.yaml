# The names that bitnami's charts 5 to 9 had and chart 13 lacks, at their defaults.
allowAnonymousLogin: true
auth: {enabled: false, clientUser: null, clientPassword: null, serverUsers: null, serverPasswords: null, existingSecret: ""}
config: ""
containerPort: 2181
tlsContainerPort: 3181
followerContainerPort: 2888
electionContainerPort: 3888
updateStrategy: RollingUpdate
rollingUpdatePartition: ""
podDisruptionBudget: {maxUnavailable: 1}
securityContext: {enabled: true, fsGroup: 1001, runAsUser: 1001}
topologySpreadConstraints: {}
service:
  port: 2181
  tlsClientPort: 3181
  followerPort: 2888
  electionPort: 3888
  publishNotReadyAddresses: true
  nodePorts: {clientTls: ""}
  tls:
    client_enable: false
    quorum_enable: false
    disable_base_client_port: false
    client_port: 3181
    client_keystore_path: /tls_key_store/key_store_file
    client_keystore_password: ""
    quorum_truststore_path: /tls_trust_store/trust_store_file
    quorum_truststore_password: ""
metrics:
  port: 9141
  containerPort: 9141
  timeoutSeconds: 3
  image: {repository: bitnami/zookeeper-exporter}
  podAnnotations: {prometheus.io/scrape: "true", prometheus.io/port: "9141"}
