// The rights that the framework itself uses for a controller, derived from what it declares. RBAC
// is generated from these and from the few rules of controllers for what their ports do; a
// recording of requests shows that nothing is missing and nothing is left over.

import type { AnyController, ChildKind, PermissionRule } from "./types.ts";

const READ = ["list", "watch"] as const;
/** `get` checks an object that no cache shows; server-side apply needs `create` for a new one. */
const WRITE = ["create", "delete", "get", "list", "patch", "watch"] as const;

/**
 * The rights that every operator needs to record Events: in the namespaces that it watches, and in
 * `default` for Events about cluster-scoped objects.
 */
export const EVENT_PERMISSIONS: readonly PermissionRule[] = [
  { apiGroups: ["events.k8s.io"], resources: ["events"], verbs: ["create", "patch"] },
];

/** The rights of {@link runOperator}, which identifies a cluster by the uid of `kube-system`. */
export const CLUSTER_UID_PERMISSIONS: readonly PermissionRule[] = [
  {
    apiGroups: [""],
    resources: ["namespaces"],
    resourceNames: ["kube-system"],
    verbs: ["get"],
    scope: "Cluster",
  },
];

/** Rights on the Lease of leader election, in the operator's namespace. */
export function leasePermissions(leaseName: string, namespace: string): readonly PermissionRule[] {
  const lease = {
    apiGroups: ["coordination.k8s.io"],
    resources: ["leases"],
    namespaces: [namespace],
  };
  return [
    { ...lease, verbs: ["create"] },
    { ...lease, verbs: ["get", "list", "update", "watch"], resourceNames: [leaseName] },
  ];
}

/**
 * The rights that the framework needs for this controller: one rule per kind, and none for features
 * that the controller does not declare (status, finalizer, children, former field managers).
 */
export function requiredPermissions(controller: AnyController): readonly PermissionRule[] {
  const { kind, spec, children } = controller;
  const group = [kind.group];
  const scope = kind.namespaced ? "Namespace" : "Cluster";
  const own = changesOwn(controller) ? ["get", ...READ, "patch"] : READ;
  const owner: PermissionRule = {
    apiGroups: group,
    resources: [`${kind.plural}/finalizers`],
    verbs: ["update"],
    scope,
  };
  const status: PermissionRule = {
    ...owner,
    resources: [`${kind.plural}/status`],
    verbs: ["patch"],
  };
  return [
    { apiGroups: group, resources: [kind.plural], verbs: own, scope },
    ...(controller.writesStatus === false ? [] : [status]),
    // blockOwnerDeletion needs this under the admission plugin
    // OwnerReferencesPermissionEnforcement.
    ...(children.length === 0 ? [] : [owner]),
    ...children.map((child) => rule(child, WRITE)),
    ...(spec.watches ?? []).map((watched) => rule(watched, READ)),
  ];
}

/** True if the framework writes more than the status of the controller's own objects. */
function changesOwn({ kind, spec, children, writesStatus = true }: AnyController): boolean {
  // The garbage collector cannot reach these children, so their parent gets a finalizer.
  const isRemote = (child: ChildKind): boolean =>
    child.clusters === "Any" ||
    (kind.namespaced && (!child.kind.namespaced || child.namespaces !== undefined));
  return (
    spec.finalizer !== undefined ||
    (writesStatus && spec.formerManagers !== undefined) ||
    children.some(isRemote)
  );
}

function rule(
  { kind, namespaces }: Pick<ChildKind, "kind" | "namespaces">,
  verbs: readonly string[],
): PermissionRule {
  return {
    apiGroups: [kind.group],
    resources: [kind.plural],
    verbs,
    scope: kind.namespaced ? "Namespace" : "Cluster",
    ...(namespaces === undefined ? {} : { namespaces }),
  };
}
