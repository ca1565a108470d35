- object:
    apiVersion: v1
    data:
      owner: A-uid
    kind: ConfigMap
    metadata:
      name: A-grid
      namespace: shop
      labels:
        app.kubernetes.io/managed-by: oaas-operator
  adopt: true
