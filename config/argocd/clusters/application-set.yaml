# Every cluster that Argo CD knows with the label `oaas.io/install: "true"` gets the CRDs and the
# system. The steps need Argo CD's progressive syncs; without them both parts start at once, and the
# operators restart until the CRDs are there.
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata:
  name: oaas-clusters
  namespace: argocd
spec:
  goTemplate: true
  goTemplateOptions: [missingkey=error]
  generators:
    - matrix:
        generators:
          - clusters:
              selector:
                matchLabels:
                  oaas.io/install: "true"
          - list:
              elements:
                - { part: crds, path: release/kustomize/crds }
                - { part: system, path: release/kustomize/argocd/system }
  # A cluster that loses its label keeps its operators, gateway and mds.
  syncPolicy:
    preserveResourcesOnDeletion: true
  strategy:
    type: RollingSync
    rollingSync:
      steps:
        - matchExpressions:
            - { key: oaas.io/part, operator: In, values: [crds] }
        - matchExpressions:
            - { key: oaas.io/part, operator: In, values: [system] }
          # One cluster at a time: a version that breaks one does not reach the next.
          maxUpdate: 1
  template:
    metadata:
      name: "oaas-{{.part}}-{{.nameNormalized}}"
      labels:
        oaas.io/part: "{{.part}}"
    spec:
      project: oaas
      source:
        repoURL: https://git.example.com/platform/oaas.git
        targetRevision: main
        path: "{{.path}}"
      destination:
        server: "{{.server}}"
        namespace: oaas-system
      syncPolicy:
        automated:
          prune: false
          selfHeal: true
        syncOptions: [ServerSideApply=true]
        retry:
          limit: 10
          refresh: true
          backoff: { duration: 10s, factor: 2, maxDuration: 5m }
