observers: {replicaCount: 1}
dataLogDir: /log
configuration: |
  # A comment, and values with blanks.
  snapCount = 5000
  X509AuthenticationProvider.superUser=CN=a b
admin: {operators: ["ip:192.0.2.1"]}
auth:
  client: {enabled: true, serverUsers: "app, console", serverPasswords: "p=1, p2", clientUser: console}
  quorum: {enabled: true, serverUsers: peer, learnerUser: peer}
tls:
  client: {enabled: true, existingSecret: pem, auth: need}
  quorum: {enabled: true, existingSecret: java}
service: {disableBaseClientPort: true}
networkPolicy: {allowExternal: false}
metrics:
  enabled: true
  serviceMonitor: {enabled: true, interval: 30s}
backup: {enabled: true, existingClaim: backups, every: 5s}
console: {enabled: true}
