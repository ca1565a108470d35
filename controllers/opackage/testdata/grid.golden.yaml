apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-audit-default-3aa23aed
  namespace: default
  labels:
    app.kubernetes.io/instance: audit
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Audit
    oaas.io/environment: default
    oaas.io/package: shop
spec:
  class: shop.Audit
  collection:
    partitions: 1
    replicas: 1
    shardType: Basic
  deletionPolicy: Retain
  environment: default
  resolvedClass: {}
---
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-cart-default-3d8e3d57
  namespace: default
  labels:
    app.kubernetes.io/instance: cart
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Cart
    oaas.io/environment: default
    oaas.io/package: shop
  annotations:
    oaas.io/planned-partitions: "false"
spec:
  class: shop.Cart
  collection:
    grid: shop-main-default-fab12495
    partitions: 2
    replicas: 1
    shardType: Basic
  deletionPolicy: Retain
  environment: default
  resolvedClass:
    storage:
      size: 5Gi
---
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: shop-order-default-dbb57ba2
  namespace: default
  labels:
    app.kubernetes.io/instance: order
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/class: shop.Order
    oaas.io/environment: default
    oaas.io/package: shop
spec:
  class: shop.Order
  collection:
    grid: shop-main-default-fab12495
    partitions: 1
    replicas: 1
    shardType: Basic
  deletionPolicy: Retain
  environment: default
  resolvedClass: {}
---
apiVersion: oaas.io/v1alpha1
kind: OdgmCollection
metadata:
  name: shop-main-default-fab12495
  namespace: default
  labels:
    app.kubernetes.io/component: data
    app.kubernetes.io/managed-by: oaas-operator
    app.kubernetes.io/part-of: shop
    oaas.io/environment: default
    oaas.io/package: shop
spec:
  collection: shop._grid.main
  gridOf: shop
  deletionPolicy: Retain
  nodes: 2
  placement:
    spread: Hard
  storage:
    size: 5Gi
