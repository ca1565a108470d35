apiVersion: v1
kind: ServiceAccount
metadata:
  name: s3-gateway
  namespace: rawstor-s3
automountServiceAccountToken: false
---
# Gateways create, seal and delete their segments.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: s3-gateway
  namespace: rawstor-s3
rules:
  - apiGroups: [rawstor.io]
    resources: [rawstorvolumes]
    verbs: [create, delete, get, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: s3-gateway
  namespace: rawstor-s3
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: s3-gateway
subjects:
  - kind: ServiceAccount
    name: s3-gateway
    namespace: rawstor-s3
---
# Gateways size their segments by the free space of the targets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: rawstor-s3-gateway
rules:
  - apiGroups: [rawstor.io]
    resources: [osttargets]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: rawstor-s3-gateway
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: rawstor-s3-gateway
subjects:
  - kind: ServiceAccount
    name: s3-gateway
    namespace: rawstor-s3
