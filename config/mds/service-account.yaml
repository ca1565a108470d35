apiVersion: v1
kind: ServiceAccount
metadata:
  name: rawstor-mds
