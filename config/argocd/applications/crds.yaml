apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: oaas-crds
  namespace: argocd
  annotations:
    argocd.argoproj.io/sync-wave: "0"
spec:
  project: oaas
  source:
    repoURL: https://git.example.com/platform/oaas.git
    targetRevision: main
    path: release/kustomize/crds
  destination:
    server: https://kubernetes.default.svc
  syncPolicy:
    # With a CRD go all objects of its kind: none is pruned.
    automated:
      prune: false
      selfHeal: true
    syncOptions: [ServerSideApply=true]
    # A retry takes the newest commit, so that one that heals does not wait behind the broken one.
    retry:
      limit: 10
      refresh: true
      backoff: { duration: 10s, factor: 2, maxDuration: 5m }
