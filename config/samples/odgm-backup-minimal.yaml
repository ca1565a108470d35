# One backup of a collection, at once, to a claim that exists.
apiVersion: oaas.io/v1alpha1
kind: OdgmBackup
metadata:
  name: sample-minimal
spec:
  collections: [sample-minimal]
  target:
    claim:
      name: backups
