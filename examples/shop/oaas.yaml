apiVersion: oaas.io/v1alpha1
kind: OPackage
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Account
      code:
        envFrom: [{ secretRef: { name: payments } }]
    - name: Order
      code:
        envFrom: [{ secretRef: { name: payments } }]
  # All classes share three data pods, so payments survive the loss of a volume.
  deployments:
    - { name: account, class: Account, grid: data, shardType: Raft, replicas: 3 }
    - { name: cart, class: Cart, grid: data, shardType: Raft, replicas: 3 }
    - { name: order, class: Order, grid: data, shardType: Raft, replicas: 3 }
