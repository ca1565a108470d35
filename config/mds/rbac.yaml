# Maps are all that mds keeps. The operator makes and deletes them; `mds reconstruct` makes them again.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: rawstor-mds
rules:
  - apiGroups: [rawstor.io]
    resources: [rawstormaps]
    verbs: [create, get, list, watch, update]
  - apiGroups: [rawstor.io]
    resources: [rawstormaps/status]
    verbs: [update]
  - apiGroups: [rawstor.io]
    resources: [osttargets]
    verbs: [list, watch]
  # The lease of a client ends with its node.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  # Callers show the token of their ServiceAccount.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: rawstor-mds
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: rawstor-mds
subjects:
  - kind: ServiceAccount
    name: rawstor-mds
    namespace: rawstor-system
