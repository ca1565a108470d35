apiVersion: oaas.io/v1alpha1
kind: OPackage
spec:
  edition: 2
  durableCalls: Hold
  # With three replicas, editing goes on when a data pod fails.
  deployments:
    - { name: doc, class: Doc, grid: data, shardType: Raft, replicas: 3 }
