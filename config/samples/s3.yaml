# From three disks to a bucket and its key. It needs the chart value s3.enabled, three nodes with these
# names, and a StorageClass for the index. The Secret photos-writer then has all that aws-cli needs.
apiVersion: rawstor.io/v1alpha1
kind: OstTarget
metadata:
  name: s3-disk-1
spec:
  nodeName: node-1
  path: /var/lib/rawstor/disks/disk-1
---
apiVersion: rawstor.io/v1alpha1
kind: OstTarget
metadata:
  name: s3-disk-2
spec:
  nodeName: node-2
  path: /var/lib/rawstor/disks/disk-1
---
apiVersion: rawstor.io/v1alpha1
kind: OstTarget
metadata:
  name: s3-disk-3
spec:
  nodeName: node-3
  path: /var/lib/rawstor/disks/disk-1
---
apiVersion: rawstor.io/v1alpha1
kind: S3Store
metadata:
  name: main
spec:
  index:
    size: 1Gi
---
apiVersion: rawstor.io/v1alpha1
kind: S3Bucket
metadata:
  name: photos
spec:
  store: main
---
apiVersion: rawstor.io/v1alpha1
kind: S3Key
metadata:
  name: photos-writer
spec:
  store: main
  buckets:
    - { name: photos, access: ReadWrite }
