apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: oaas
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform/oaas.git
    targetRevision: main
    path: release/kustomize/argocd/applications
  destination:
    server: https://kubernetes.default.svc
    namespace: argocd
  syncPolicy:
    automated:
      selfHeal: true
    # A retry takes the newest commit, so that one that heals does not wait behind the broken one.
    retry:
      limit: 10
      refresh: true
      backoff: { duration: 10s, factor: 2, maxDuration: 5m }
