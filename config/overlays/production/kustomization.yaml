# Everything but the CRDs. Set `images` to a registry of yours, with one tag for all.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../namespaces
  - ../../aggregated-roles
  - ../../operators/oaas
  - ../../operators/rawstor
  - ../../mds
  - ../../gateway
