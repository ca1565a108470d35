apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: gateway
  labels:
    app.kubernetes.io/name: gateway
spec:
  parentRefs:
    - name: public
      namespace: gateways
  hostnames:
    - oaas.example.com
  rules:
    - backendRefs:
        - name: gateway
          port: 80
