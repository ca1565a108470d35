// What this controller may do beside what follows from its declaration (requiredPermissions in
// controllers/runtime), as data; hack/gen turns both into config/operators/rawstor/rbac.yaml.

/** The rules; `namespace` is the one of the targets' pods. */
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
      reason: "only Events say why the kubelet does not mount a device",
    },
  ];
}
