// What the rawstor operator does itself beside its controllers, as data. Rights of controllers and
// of the framework are derived; hack/gen turns all of them into config/operators/rawstor/rbac.yaml.

/** Rules in the operator's own namespace. */
export const ownPermissions: readonly {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
  readonly reason: string;
}[] = [
  {
    apiGroups: [""],
    resources: ["secrets"],
    verbs: ["create"],
    reason: "Secret rawstor-key, the key of all targets; it is never read",
  },
  {
    apiGroups: [""],
    resources: ["secrets"],
    resourceNames: [
      "rawstor-ca",
      "rawstor-mds-client-tls",
      "rawstor-mds-tls",
      "rawstor-operator-tls",
      "rawstor-ost-tls",
    ],
    verbs: ["list", "patch", "watch"],
    reason: "the CA and the certificates of mds, its clients, the targets and the operator",
  },
  {
    apiGroups: [""],
    resources: ["pods"],
    verbs: ["get"],
    reason: "the image of the operator's own pod, from which those of its programs follow",
  },
];
