# A slice of this cluster, with all fields set.
apiVersion: oaas.io/v1alpha1
kind: Environment
metadata:
  name: sample-edge
spec:
  tier: Edge
  region: eu-north
  zone: eu-north-1a
  nodeSelector:
    node.kubernetes.io/pool: edge
  gatewayAddress: gateway.edge.example.com:80
  peerAddress: peers.edge.example.com:8444
  prometheusUrl: http://prometheus.monitoring.svc:9090
  prometheusAccess:
    secretName: prometheus-login
    tenant: shop
    clusterLabel:
      name: cluster
      value: eu-north
  zenohRouters:
    - zenoh.edge.example.com:7447
  defaultTemplate: Edge
  availability: "0.995"
  cordoned: true
  requireRules: true
---
# Another cluster. The Secret is in the operator's namespace.
apiVersion: oaas.io/v1alpha1
kind: Environment
metadata:
  name: sample-remote
spec:
  tier: Cloud
  kubeconfigSecretRef:
    name: sample-remote-kubeconfig
    key: kubeconfig
  remoteNamespace: tenants
