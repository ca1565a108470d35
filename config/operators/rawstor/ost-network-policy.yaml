# Clients from anywhere, on the ports that targets serve and no others.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ost
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: ost
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 7777
    - ports:
        - port: 9090
        - port: 9443
