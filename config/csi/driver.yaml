apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.rawstor.io
spec:
  # NodeStageVolume records the attachment in the volume's RawstorMap, so no attacher is needed.
  attachRequired: false
  podInfoOnMount: false
  fsGroupPolicy: File
  storageCapacity: true
  volumeLifecycleModes: [Persistent]
