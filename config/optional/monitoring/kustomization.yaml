# The objects of config/monitoring, under the name that kustomizations may already use.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../monitoring
