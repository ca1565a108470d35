# Every program of ours answers /metrics on its port `health`, those in tenants' namespaces included.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: oaas-operator
spec:
  namespaceSelector:
    any: true
  selector:
    matchExpressions:
      - key: app.kubernetes.io/name
        operator: In
        values: [csi-controller, gateway, oaas-operator, odgm, ost, rawstor-mds, rawstor-operator, rawstor-s3-gateway, relay]
  podMetricsEndpoints:
    # Figures about a tenant's class or object have its namespace, not that of the pod that tells.
    - honorLabels: true
      port: health
      path: /metrics
      interval: 30s
