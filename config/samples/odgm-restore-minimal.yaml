# The newest backup of an OdgmBackup, into its collections. They must have no objects.
apiVersion: oaas.io/v1alpha1
kind: OdgmRestore
metadata:
  name: sample-minimal
spec:
  backup: sample-minimal
