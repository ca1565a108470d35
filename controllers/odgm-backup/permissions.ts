// The RBAC rules that these controllers need beyond those derived from their declarations.

/** The additional RBAC rules of the backup and restore controllers. */
export const permissions: readonly {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly reason: string;
}[] = [
  {
    apiGroups: ["batch"],
    resources: ["jobs"],
    verbs: ["create", "delete"],
    reason: "each run of a backup or restore is a Job",
  },
  {
    apiGroups: [""],
    resources: ["configmaps", "persistentvolumeclaims", "secrets", "serviceaccounts"],
    verbs: ["list"],
    reason: "a schedule is not Ready while its target lacks one of these; only metadata is read",
  },
  {
    apiGroups: [""],
    resources: ["configmaps"],
    verbs: ["create", "get"],
    reason: "a record keeps a recreated OdgmRestore from replacing objects a second time",
  },
  {
    apiGroups: ["events.k8s.io"],
    resources: ["events"],
    verbs: ["list"],
    reason: "only Events say why pods of a Job are refused",
  },
];
