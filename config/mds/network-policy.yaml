# Callers from anywhere, on the ports that are served and no others.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rawstor-mds
  labels:
    app.kubernetes.io/name: rawstor-mds
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rawstor-mds
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: grpc
    - ports:
        - port: health
