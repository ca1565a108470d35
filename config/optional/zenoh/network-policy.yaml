# Zenoh does not identify callers: any client of this port can call every class without rules.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zenoh
  labels:
    app.kubernetes.io/name: zenoh
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: zenoh
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: zenoh
