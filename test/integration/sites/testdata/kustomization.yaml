# What each cluster of the test runs, with one pod of each program.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../config/namespaces
  - ../../../../config/operators/oaas
  - ../../../../config/gateway
replicas:
  - { name: oaas-operator, count: 1 }
  - { name: gateway, count: 1 }
