# One collection as it was at some time, from a folder that another cluster has written.
apiVersion: oaas.io/v1alpha1
kind: OdgmRestore
metadata:
  name: sample-claim
spec:
  source:
    claim:
      name: backups
      folder: nightly
  at: "2026-03-01T12:00:00Z"
  collections: [sample-minimal]
---
apiVersion: oaas.io/v1alpha1
kind: OdgmRestore
metadata:
  name: sample-bucket
spec:
  source:
    s3:
      bucket: shop-backups
      folder: hourly
      endpoint: https://s3.example.com
      region: eu-north-1
      secretRef:
        name: backup-credentials
  collections: [sample-minimal]
