# OpenShift admits the node driver and the keeper only under its privileged security context constraint.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: csi-node-privileged
rules:
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [privileged]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: csi-node-privileged
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: csi-node-privileged
subjects:
  - kind: ServiceAccount
    name: csi-node
    namespace: rawstor-csi
