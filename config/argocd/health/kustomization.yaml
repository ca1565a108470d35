# Adds these keys to Argo CD's own ConfigMap and leaves the others:
#   kubectl apply --server-side --field-manager=oaas -k config/argocd/health
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: argocd
generatorOptions:
  disableNameSuffixHash: true
  labels:
    app.kubernetes.io/name: argocd-cm
    app.kubernetes.io/part-of: argocd
configMapGenerator:
  - name: argocd-cm
    files:
      - resource.customizations.health.argoproj.io_Application=application.lua
      - resource.customizations.health.oaas.io_ClassRuntime=health.lua
      - resource.customizations.health.oaas.io_Environment=health.lua
      - resource.customizations.health.oaas.io_Issuer=health.lua
      - resource.customizations.health.oaas.io_OPackage=health.lua
      - resource.customizations.health.oaas.io_OdgmBackup=health.lua
      - resource.customizations.health.oaas.io_OdgmCollection=health.lua
      - resource.customizations.health.oaas.io_OdgmGroup=health.lua
      - resource.customizations.health.oaas.io_OdgmRestore=health.lua
      - resource.customizations.health.rawstor.io_OstTarget=health.lua
      - resource.customizations.health.rawstor.io_RawstorVolume=health.lua
      - resource.customizations.health.rawstor.io_S3Bucket=health.lua
      - resource.customizations.health.rawstor.io_S3Key=health.lua
      - resource.customizations.health.rawstor.io_S3Store=health.lua
