# Not in config/csi, because a cluster without the CRDs of external-snapshotter would refuse it.
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: rawstor
  annotations:
    # Each driver has its own default class. Velero also selects the class by this annotation.
    snapshot.storage.kubernetes.io/is-default-class: "true"
driver: csi.rawstor.io
deletionPolicy: Delete
