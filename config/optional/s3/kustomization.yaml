# What S3Store, S3Bucket and S3Key need in a cluster. config/optional/s3-flags adds the flags.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: oaas-operator
      app.kubernetes.io/managed-by: kustomize
resources:
  - namespace.yaml
  - gateway-rbac.yaml
  - operator-rbac.yaml
  - secret-policy.yaml
