# Every field. shardIds is refused, because the operator numbers the replicas.
apiVersion: oaas.io/v1alpha1
kind: OdgmGroup
metadata:
  name: sample-full
spec:
  collection: sample.Ledger
  partitions: 2
  replicas: 3
  shardType: Raft
  revision: "1"
  sites:
    - environment: default
      collection: sample-group
      id: 1
      allPartitions: true
      preferred: true
    - environment: sample-edge
      collection: sample-group-edge
      id: 2
      maxShards: 2
    - environment: sample-remote
      collection: sample-group
      cluster: 5d0c7a52-4f3b-4c1e-9a67-0b8e2f6d1c34
      id: 3
      state: Active
  assignments:
    - owners: [1, 2, 3]
      primary: 1
      shardIds: [1, 2, 3]
    - owners: [1, 2, 3]
      primary: 3
