apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: oaas-system
  namespace: argocd
  annotations:
    argocd.argoproj.io/sync-wave: "1"
spec:
  project: oaas
  source:
    repoURL: https://git.example.com/platform/oaas.git
    targetRevision: main
    path: release/kustomize/argocd/system
  destination:
    server: https://kubernetes.default.svc
    namespace: oaas-system
  syncPolicy:
    automated:
      prune: true
      selfHeal: true
    syncOptions: [ServerSideApply=true]
    retry:
      limit: 10
      refresh: true
      backoff: { duration: 10s, factor: 2, maxDuration: 5m }
