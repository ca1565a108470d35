apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../project
  - application-set.yaml
components:
  - ../settings
