// What this controller may do beside what follows from its declaration (requiredPermissions in
// controllers/runtime), as data; hack/gen turns both into config/operators/rawstor/rbac.yaml.

/** The rules. */
export const permissions: readonly {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
  readonly scope: "Cluster";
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
];
