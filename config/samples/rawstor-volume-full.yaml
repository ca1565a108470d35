# A block device with all fields that go together.
apiVersion: rawstor.io/v1alpha1
kind: RawstorVolume
metadata:
  name: sample-full
spec:
  size: 20Gi
  mode: Mutable
  volumeId: 0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8
  policy:
    chunkSize: 256Mi
    redundancy:
      copies: 3
      minCopies: 2
    distribution:
      targets: 6
    failureDomain: Rack
    selector:
      matchLabels:
        media: nvme
      matchExpressions:
        - key: rawstor.io/pool
          operator: In
          values: [fast]
    checksum: Xxh3
    encryption:
      secretRef:
        name: sample-full-key
        key: key
  passphraseChange: "2030-01"
  qos:
    iops: 5000
    bytesPerSecond: 200Mi
  healingBytesPerSecond: 400Mi
  deletionPolicy: Delete
---
# Local storage: one chunk on one target, filled from another volume, and exported over NBD.
apiVersion: rawstor.io/v1alpha1
kind: RawstorVolume
metadata:
  name: sample-local
spec:
  size: 5Gi
  policy:
    chunkSize: Whole
    redundancy:
      copies: 1
    distribution:
      targets: 1
    failureDomain: Target
    locality: Preferred
  source:
    volume: sample-minimal
  export:
    nbd:
      readOnly: false
      port: 10809
      requireClientName: true
  deletionPolicy: Delete
---
# Written once: compressed, with parity, from a snapshot.
apiVersion: rawstor.io/v1alpha1
kind: RawstorVolume
metadata:
  name: sample-archive
spec:
  size: 5Gi
  mode: Immutable
  policy:
    redundancy:
      dataShards: 4
      parityShards: 2
    compression: Zstd
  source:
    snapshotId: 0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d9
  deletionPolicy: Delete
