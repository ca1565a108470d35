# This cluster, all nodes. Without it the operator assumes the same and creates nothing.
apiVersion: oaas.io/v1alpha1
kind: Environment
metadata:
  name: default
spec:
  tier: Cloud
  defaultTemplate: Edge
