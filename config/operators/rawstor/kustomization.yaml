apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: rawstor-system
labels:
  - pairs:
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: kustomize
resources:
  - service-account.yaml
  - resource-quota.yaml
  - rbac.yaml
  - deployment.yaml
  - service.yaml
  - network-policy.yaml
  - pod-disruption-budget.yaml
  - ost-network-policy.yaml
  - ost-pod-disruption-budget.yaml
