apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: kustomize
resources:
  - namespace.yaml
  - resource-quota.yaml
  - driver.yaml
  - storage-class.yaml
  - rbac.yaml
  - map-protection.yaml
  - snapshot-protection.yaml
  - certificates.yaml
  - keeper.yaml
  - node.yaml
  - controller.yaml
