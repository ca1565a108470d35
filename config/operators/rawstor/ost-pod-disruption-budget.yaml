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
    # The API server refuses to judge a pod that two budgets select.
    matchExpressions:
      - { key: rawstor.io/last-copy, operator: NotIn, values: ["true"] }
      # A target that is down, and that no volume needs any more, holds up no other.
      - { key: rawstor.io/vacated, operator: NotIn, values: ["true"] }
---
# The operator labels the pod of a target that a degraded volume cannot do without.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ost-last-copy
spec:
  maxUnavailable: 0
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: ost
      rawstor.io/last-copy: "true"
