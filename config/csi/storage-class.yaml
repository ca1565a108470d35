apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: rawstor
provisioner: csi.rawstor.io
parameters:
  copies: "2"
  failureDomain: Host
allowVolumeExpansion: true
reclaimPolicy: Delete
volumeBindingMode: Immediate
