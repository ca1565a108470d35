# Opens what gateways and metrics need where a namespace refuses everything else. Routes go to
# gateways only; their certificate is asked for, too.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: oaas-operator
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: oaas-operator
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: gateway
      ports:
        - port: routing
    - ports:
        - port: health
