apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata: { name: shop, namespace: default }
spec:
  classes:
    - { name: Cart, storage: { size: 5Gi } }
    - { name: Order }
    - { name: Audit }
  deployments:
    - { name: cart, class: Cart, grid: main, partitions: 2 }
    - { name: order, class: Order, grid: main, deletionPolicy: Delete }
    - { name: audit, class: Audit }
