apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: relay
  labels:
    app.kubernetes.io/name: relay
spec:
  maxUnavailable: 1
  # A pod that does not work anyway holds up no drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: relay
