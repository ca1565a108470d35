# For admins only: a pod in it can use the gateways' account, which may open every Rawstor volume.
apiVersion: v1
kind: Namespace
metadata:
  name: rawstor-s3
  labels:
    pod-security.kubernetes.io/enforce: restricted
