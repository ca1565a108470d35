# The Ingress API cannot remove headers. Add the component ../gateway-tls, or make your ingress
# controller remove x-oprc-caller and x-oprc-principal.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: gateway
  labels:
    app.kubernetes.io/name: gateway
spec:
  rules:
    - host: oaas.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: gateway
                port:
                  name: http-80
