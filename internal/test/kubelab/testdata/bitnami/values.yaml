replicaCount: 1
persistence: {size: 8Gi, storageClass: ""}
auth:
  client: {enabled: false, serverUsers: ""}
