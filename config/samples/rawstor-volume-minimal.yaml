# Two copies, on two nodes.
apiVersion: rawstor.io/v1alpha1
kind: RawstorVolume
metadata:
  name: sample-minimal
spec:
  size: 1Gi
  deletionPolicy: Delete
