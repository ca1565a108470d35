# Two classes that share data pods, and the objects that such a package stands for, written by hand.
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: sample-grid
spec:
  classes:
    - name: Cart
    - name: Order
  deployments:
    - { name: cart, class: Cart, grid: main, deletionPolicy: Delete }
    - { name: order, class: Order, grid: main, deletionPolicy: Delete }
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
