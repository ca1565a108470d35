// The RBAC rules that this controller needs beyond those derived from its declaration
// (requiredPermissions in controllers/runtime). hack/gen turns both into
// config/operators/rawstor/rbac.yaml.

/** The additional RBAC rules. `namespace` is that of the targets' pods. */
export function permissions(namespace: string): readonly {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly namespaces: readonly string[];
  readonly reason: string;
}[] {
  return [
    {
      apiGroups: [""],
      resources: ["pods"],
      verbs: ["delete", "patch"],
      namespaces: [namespace],
      reason: "targets restart one at a time, and a label protects a last copy from eviction",
    },
    {
      apiGroups: ["events.k8s.io"],
      resources: ["events"],
      verbs: ["list"],
      namespaces: [namespace],
      reason: "only Events say why the kubelet does not mount a device or folder",
    },
  ];
}
