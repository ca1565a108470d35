apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: oaas-operator
spec:
  maxUnavailable: 1
  # A pod that does not work anyway holds up no drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: oaas-operator
