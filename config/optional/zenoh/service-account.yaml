apiVersion: v1
kind: ServiceAccount
metadata:
  name: zenoh
automountServiceAccountToken: false
