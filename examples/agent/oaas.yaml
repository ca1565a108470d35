apiVersion: oaas.io/v1alpha1
kind: OPackage
spec:
  durableCalls: Hold
  classes:
    - name: Agent
      code:
        envFrom: [{ secretRef: { name: model } }]
  deployments:
    - { name: agent, class: Agent, grid: data }
