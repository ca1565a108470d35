# What an overlay lists once, however many namespaces are served. Events about cluster-scoped
# objects are in the namespace default.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - oaas.yaml
  - rawstor.yaml
  - ../deletion
