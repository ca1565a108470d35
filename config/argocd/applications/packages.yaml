# OPackages and what else teams deploy, in the folder `packages` beside the release.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: oaas-packages
  namespace: argocd
  annotations:
    argocd.argoproj.io/sync-wave: "2"
spec:
  project: oaas
  source:
    repoURL: https://git.example.com/platform/oaas.git
    targetRevision: main
    path: packages
    directory:
      recurse: true
  destination:
    server: https://kubernetes.default.svc
    namespace: default
  syncPolicy:
    # A package that leaves the repository stays until it is deleted by hand: data may go with it.
    automated:
      prune: false
      selfHeal: true
    syncOptions: [ServerSideApply=true]
    retry:
      limit: 10
      refresh: true
      backoff: { duration: 10s, factor: 2, maxDuration: 5m }
