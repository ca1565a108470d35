# Metrics, also where a namespace refuses everything else.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rawstor-operator
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rawstor-operator
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: health
