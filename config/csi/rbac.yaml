# What the controller's half and its sidecars do with claims and volumes. The node's half and the
# keeper never ask the API server.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: csi-controller
  namespace: rawstor-csi
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: csi-node
  namespace: rawstor-csi
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: rawstor-csi-controller
rules:
  - apiGroups: [rawstor.io]
    resources: [rawstorvolumes]
    verbs: [get, list, watch, create, patch, delete]
  # DeleteVolume removes the data also when the RawstorVolume went with its namespace. Snapshots
  # are entries of a map.
  - apiGroups: [rawstor.io]
    resources: [rawstormaps]
    verbs: [get, list, update, delete]
  # The provisioner puts a finalizer on a VolumeSnapshot while it is being restored. The driver
  # removes it if the restore is given up. It also creates and prunes scheduled snapshots.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [get, list, watch, create, update, delete]
  # Schedules follow the API server's clock, which the answer to a review shows.
  - apiGroups: [authentication.k8s.io]
    resources: [selfsubjectreviews]
    verbs: [create]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotclasses]
    verbs: [get, list, watch]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotcontents]
    verbs: [get, list, watch, update, patch]
  # The safety snapshot of a revert gets a VolumeSnapshot.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots, volumesnapshotcontents]
    verbs: [create]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotcontents/status]
    verbs: [update, patch]
  - apiGroups: [rawstor.io]
    resources: [osttargets]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, update]
  - apiGroups: [""]
    resources: [persistentvolumeclaims/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, list, patch, update, watch]
  - apiGroups: [""]
    resources: [nodes, pods]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csinodes, volumeattachments, volumeattributesclasses]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: rawstor-csi-controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: rawstor-csi-controller
subjects:
  - kind: ServiceAccount
    name: csi-controller
    namespace: rawstor-csi
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: csi-controller
  namespace: rawstor-csi
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [storage.k8s.io]
    resources: [csistoragecapacities]
    verbs: [get, list, watch, create, update, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: csi-controller
  namespace: rawstor-csi
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: csi-controller
subjects:
  - kind: ServiceAccount
    name: csi-controller
    namespace: rawstor-csi
