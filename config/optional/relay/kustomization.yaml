apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: oaas-system
labels:
  - pairs:
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: kustomize
resources:
  - service-account.yaml
  - deployment.yaml
  - service.yaml
  - pod-disruption-budget.yaml
  - network-policy.yaml
