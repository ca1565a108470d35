apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
replacements:
  - source: { kind: ConfigMap, name: settings, fieldPath: data.repository }
    targets:
      - select: { kind: Application }
        fieldPaths: [spec.source.repoURL]
      - select: { kind: ApplicationSet }
        fieldPaths: [spec.template.spec.source.repoURL]
      - select: { kind: AppProject }
        fieldPaths: [spec.sourceRepos.0]
  - source: { kind: ConfigMap, name: settings, fieldPath: data.revision }
    targets:
      - select: { kind: Application }
        fieldPaths: [spec.source.targetRevision]
      - select: { kind: ApplicationSet }
        fieldPaths: [spec.template.spec.source.targetRevision]
