apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: oaas-system
labels:
  - pairs:
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: kustomize
resources:
  - pod-monitor.yaml
  - rules.yaml
configMapGenerator:
  - name: oaas-dashboards
    files:
      - dashboards/class.json
      - dashboards/operators.json
      - dashboards/s3-store.json
      - dashboards/storage-target.json
    options:
      disableNameSuffixHash: true
      # By this label the dashboard sidecar of Grafana's chart finds it.
      labels:
        grafana_dashboard: "1"
