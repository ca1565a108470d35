apiVersion: oaas.io/v1alpha1
kind: OPackage
spec:
  edition: 2
  durableCalls: Hold
  classes:
    - name: Agent
      code:
        envFrom: [{ secretRef: { name: model } }]
  # One copy of the data. With three nodes, write replicas: 3 and shardType: Raft.
  deployments:
    - { name: agent, class: Agent, grid: data, replicas: 1 }
