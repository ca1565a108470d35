# CRDs, then operators and gateway, then packages. Each wave waits until the one before is healthy.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../project
  - crds.yaml
  - system.yaml
  - packages.yaml
components:
  - ../settings
