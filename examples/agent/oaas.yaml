apiVersion: oaas.io/v1alpha1
kind: OPackage
spec:
  classes:
    - name: Agent
      code:
        envFrom: [{ secretRef: { name: model } }]
  deployments:
    - { name: agent, class: Agent, grid: data }
