apiVersion: oaas.io/v1alpha1
kind: OPackage
spec:
  edition: 2
  durableCalls: Hold
  # With three replicas, the chat goes on when a data pod fails.
  deployments:
    - { name: room, class: Room, grid: data, shardType: Raft, replicas: 3 }
