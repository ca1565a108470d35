# The node's half mounts file systems for other pods, which needs a privileged container; nothing else
# runs here.
apiVersion: v1
kind: Namespace
metadata:
  name: rawstor-csi
  labels:
    pod-security.kubernetes.io/enforce: privileged
