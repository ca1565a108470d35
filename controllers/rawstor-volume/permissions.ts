// The RBAC rules that this controller needs beyond those derived from its declaration
// (requiredPermissions in controllers/runtime). hack/gen turns both into
// config/operators/rawstor/rbac.yaml.

/** The additional RBAC rules of the RawstorVolume controller. */
export const permissions: readonly {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
  readonly scope: "Cluster" | "Namespace";
  readonly reason: string;
}[] = [
  {
    apiGroups: ["rawstor.io"],
    resources: ["rawstormaps"],
    verbs: ["create", "delete", "get", "update"],
    scope: "Cluster",
    reason: "maps outlive their volumes and are changed by compare-and-swap",
  },
  {
    apiGroups: [""],
    resources: ["namespaces"],
    resourceNames: ["rawstor-csi"],
    verbs: ["list", "watch"],
    scope: "Cluster",
    reason: "nodes that use volumes get their certificate once the driver is installed",
  },
  {
    apiGroups: [""],
    resources: ["nodes"],
    verbs: ["get"],
    scope: "Cluster",
    reason: "a node is read anew before it loses a volume",
  },
  {
    apiGroups: [""],
    resources: ["pods"],
    verbs: ["delete", "list"],
    scope: "Namespace",
    reason: "terminating pods of a lost node are removed once their volumes are fenced",
  },
  {
    apiGroups: [""],
    resources: ["secrets"],
    verbs: ["create"],
    scope: "Namespace",
    reason: "the key of an NBD export is given to the volume's namespace; no Secret is read",
  },
  {
    apiGroups: ["rawstor.io"],
    resources: ["rawstorvolumes"],
    verbs: ["create"],
    scope: "Namespace",
    reason: "the deleted RawstorVolume of a bound claim is created again",
  },
];
