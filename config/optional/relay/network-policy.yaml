# Other clusters from anywhere: the data pods behind the relay verify their certificates.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: relay
  labels:
    app.kubernetes.io/name: relay
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: relay
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: peer
    - ports:
        - port: health
