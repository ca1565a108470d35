# The Rawstor operator copies the certificate with which the driver calls mds into this namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: mds-client-certificate
  namespace: rawstor-csi
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [rawstor-mds-client-tls]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mds-client-certificate
  namespace: rawstor-csi
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: mds-client-certificate
subjects:
  - kind: ServiceAccount
    name: rawstor-operator
    namespace: rawstor-system
