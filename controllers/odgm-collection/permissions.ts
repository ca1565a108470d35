// The RBAC rules that this controller needs beyond those derived from its declaration
// (requiredPermissions in controllers/runtime). hack/gen turns both into
// config/operators/oaas/rbac.yaml.

/** The controller's RBAC rules, sorted by group and resource. */
export const permissions: readonly {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly scope?: "Namespace" | "Cluster";
  readonly reason: string;
}[] = [
  {
    apiGroups: [""],
    resources: ["persistentvolumeclaims"],
    verbs: ["delete", "patch"],
    reason: "a member that holds nothing any more goes with its claim; storage.size grows claims",
  },
  {
    apiGroups: [""],
    resources: ["pods"],
    verbs: ["delete"],
    reason: "members restart one at a time, when every group has caught up",
  },
  {
    apiGroups: [""],
    resources: ["secrets"],
    verbs: ["create", "patch"],
    reason: "certificates of members; written and watched by metadata, never read",
  },
  {
    apiGroups: ["events.k8s.io"],
    resources: ["events"],
    verbs: ["list"],
    reason: "only Events say why pods of a StatefulSet are refused",
  },
  {
    apiGroups: ["scheduling.k8s.io"],
    resources: ["priorityclasses"],
    verbs: ["get"],
    scope: "Cluster",
    reason: "no data pod is stopped for a PriorityClass that does not exist",
  },
];
