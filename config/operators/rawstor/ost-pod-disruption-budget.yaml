# One target at a time: its data is on one disk of one node, and nothing else serves it meanwhile.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ost
spec:
  maxUnavailable: 1
  # While one is away, no other goes, ready or not.
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      app.kubernetes.io/component: ost
