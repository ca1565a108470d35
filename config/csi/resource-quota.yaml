# GKE admits pods of the critical priority classes outside kube-system only under such a quota.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: critical-pods
  namespace: rawstor-csi
spec:
  hard:
    pods: "100k"
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-cluster-critical, system-node-critical]
