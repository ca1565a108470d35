apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.rawstor.io
spec:
  # A volume that is opened on another node is fenced off where it was, so that no step of the lost
  # node is waited for.
  attachRequired: false
  podInfoOnMount: false
  fsGroupPolicy: File
  storageCapacity: true
  volumeLifecycleModes: [Persistent]
