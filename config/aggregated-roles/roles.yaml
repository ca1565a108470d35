# What people may do with our kinds, added to the built-in roles view, edit and admin. Environment,
# Issuer, OstTarget and S3Store are cluster-scoped and for admins of the cluster: here they can only
# be seen.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: oaas-operator-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [oaas.io]
    resources: [classruntimes, environments, issuers, odgmbackups, odgmcollections, odgmgroups, odgmrestores, opackages]
    verbs: [get, list, watch]
  - apiGroups: [rawstor.io]
    resources: [osttargets, rawstorvolumes, s3buckets, s3keys, s3stores]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: oaas-operator-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [oaas.io]
    resources: [classruntimes, odgmbackups, odgmcollections, odgmgroups, odgmrestores, opackages]
    verbs: [create, delete, deletecollection, patch, update]
  - apiGroups: [oaas.io]
    resources: [odgmcollections/scale]
    verbs: [get, patch, update]
  - apiGroups: [rawstor.io]
    resources: [rawstorvolumes, s3buckets, s3keys]
    verbs: [create, delete, deletecollection, patch, update]
