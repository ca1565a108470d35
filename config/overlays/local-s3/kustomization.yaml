# The local overlay, which also serves S3Store, S3Bucket and S3Key.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../local
  - ../../optional/s3
components:
  - ../../optional/s3-flags
patches:
  - target:
      kind: Deployment
      name: rawstor-operator
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --s3-image=oaas-operator.local/s3:dev
