# Every night at three (UTC) to a folder of a claim. Suspended: remove that line to begin.
apiVersion: oaas.io/v1alpha1
kind: OdgmBackup
metadata:
  name: sample-nightly
spec:
  collections: [sample-minimal, sample-full]
  schedule: 0 3 * * *
  keep: 14
  target:
    claim:
      name: backups
      folder: nightly
  suspend: true
---
# The same to a bucket. The Secret has AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
apiVersion: oaas.io/v1alpha1
kind: OdgmBackup
metadata:
  name: sample-bucket
spec:
  collections: [sample-minimal]
  schedule: 30 */6 * * *
  target:
    s3:
      bucket: shop-backups
      folder: hourly
      endpoint: https://s3.example.com
      region: eu-north-1
      secretRef:
        name: backup-credentials
  suspend: true
