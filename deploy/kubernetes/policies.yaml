# Three servers keep their quorum without one.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: paddock
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: paddock
---
# Other pods reach only the client port. Probes come from the node, which no policy blocks.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: paddock
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: paddock
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 2181
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: paddock
