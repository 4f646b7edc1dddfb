# Clients connect to paddock:2181.
apiVersion: v1
kind: Service
metadata:
  name: paddock
spec:
  selector:
    app.kubernetes.io/name: paddock
  ports:
    - name: client
      port: 2181
      targetPort: client
---
# Gives each server a name. The names must resolve before the servers are ready, or they cannot elect a leader.
apiVersion: v1
kind: Service
metadata:
  name: paddock-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: paddock
  ports:
    - name: quorum
      port: 2888
      targetPort: quorum
    - name: election
      port: 3888
      targetPort: election
