# Two classes that share data pods, and the objects that such a package stands for, written by hand.
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: sample-grid
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - { name: Cart, objectIds: Exact }
    - { name: Order, objectIds: Exact }
  deployments:
    - { name: cart, class: Cart, grid: main, replicas: 1, deletionPolicy: Delete }
    - { name: order, class: Order, grid: main, replicas: 1, deletionPolicy: Delete }
---
apiVersion: oaas.io/v1alpha1
kind: OdgmCollection
metadata:
  name: sample-pods
spec:
  collection: sample._grid.pods
  gridOf: sample
  deletionPolicy: Delete
---
apiVersion: oaas.io/v1alpha1
kind: OdgmCollection
metadata:
  name: sample-notes
spec:
  collection: sample.Notes
  grid: sample-pods
  deletionPolicy: Delete
---
apiVersion: oaas.io/v1alpha1
kind: ClassRuntime
metadata:
  name: sample-tags
spec:
  class: sample.Tags
  collection:
    grid: sample-pods
  deletionPolicy: Delete
