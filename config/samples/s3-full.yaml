# An encrypted store whose index is backed up to another server. Its Secrets are in rawstor-s3.
apiVersion: rawstor.io/v1alpha1
kind: S3Store
metadata:
  name: sample-full
spec:
  allowedNamespaces: [default, shop]
  replicas: 3
  resources:
    requests: { cpu: 500m, memory: 512Mi }
    limits: { memory: 1Gi }
  tls:
    secretRef: { name: s3-server-tls }
    only: true
  domains: [s3.example.com]
  policy:
    redundancy: { copies: 3, minCopies: 2 }
    failureDomain: Rack
    selector:
      matchLabels: { disk: hdd }
    compression: Zstd
    encryption:
      secretRef: { name: s3-passphrase, key: passphrase }
  passphraseChange: "2030-01"
  reclaimDelaySeconds: 7200
  allowPublicReads: true
  index:
    storageClassName: local-ssd
    size: 20Gi
    spread: Hard
    spreadBy: topology.kubernetes.io/zone
    resources:
      requests: { cpu: 500m, memory: 2Gi }
      limits: { memory: 2Gi }
    backup:
      schedule: "*/30 * * * *"
      keep: 24
      target:
        s3:
          bucket: index-backups
          endpoint: https://backups.example.com
          secretRef: { name: backup-credentials }
    # Only while a lost index is brought back.
    restore:
      source:
        claim: { name: copied-backups, folder: sample-full-index }
      at: "2026-03-01T12:00:00Z"
      history: 3f2a9c41d07b
---
# A store whose lost index is recovered from one of several journals on its disks.
apiVersion: rawstor.io/v1alpha1
kind: S3Store
metadata:
  name: sample-recovered
spec:
  index:
    restore: { from: Journal, journal: 5c1d09ab }
---
apiVersion: rawstor.io/v1alpha1
kind: S3Bucket
metadata:
  name: sample-full
spec:
  store: sample-full
  cors:
    - allowedOrigins: ["https://*.example.com"]
      allowedMethods: [GET, PUT]
      allowedHeaders: ["*"]
      exposeHeaders: [ETag]
      maxAgeSeconds: 600
  quota: 100Gi
  expiryDays: 30
  versioning: Enabled
  noncurrentExpiryDays: 7
  publicPrefixes: [images/]
  damagePage: 1
  deletionPolicy: Delete
---
# A key for an application: it writes and deletes objects, but cannot destroy their versions.
apiVersion: rawstor.io/v1alpha1
kind: S3Key
metadata:
  name: sample-full
spec:
  store: sample-full
  buckets:
    - { name: sample-full, access: ReadWrite }
  protectVersions: true
