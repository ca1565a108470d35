- object:
    apiVersion: v1
    data:
      collection: shop.A
      grid: main
      identity: A-uid
    kind: ConfigMap
    metadata:
      name: A-identity
      namespace: shop
      labels:
        app.kubernetes.io/managed-by: oaas-operator
  adopt: true
