// When a volume is taken from a lost node, and when the pods there may be removed. Pure.
//
// A node that is merely not Ready keeps its volumes until Kubernetes has evicted their pods, so the
// cluster's limits on mass eviction protect volumes too.
import type { Node, Pod, Volume } from "kubernetes-types/core/v1.js";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";

/** How long a node must be NotReady before its volumes are taken from it. */
export const NOT_READY_MS = 60_000;

const OUT_OF_SERVICE = "node.kubernetes.io/out-of-service";

/** Sources of pod volumes that no other node can write to. */
const LOCAL_SOURCES: ReadonlySet<string> = new Set([
  "configMap",
  "downwardAPI",
  "emptyDir",
  "hostPath",
  "image",
  "projected",
  "secret",
]);

/** The health of a node, as far as volume handover depends on it. */
export type NodeState =
  | { readonly kind: "ready" | "deleted" | "out-of-service" }
  | { readonly kind: "not-ready"; readonly sinceMs: number };

/**
 * A node that has not reported yet counts as ready. As in Kubernetes' pod garbage collector, the
 * taint out-of-service counts only while the node is not Ready.
 */
export function nodeStateOf(node: Node | undefined): NodeState {
  if (node === undefined) return { kind: "deleted" };
  const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
  if (ready?.status === "True") return { kind: "ready" };
  if (node.spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true) {
    return { kind: "out-of-service" };
  }
  if (ready?.lastTransitionTime === undefined) return { kind: "ready" };
  return { kind: "not-ready", sinceMs: Date.parse(ready.lastTransitionTime) };
}

/** The time from which the node counts as lost; Infinity for one that is ready. */
export function lostFromMs(state: NodeState): number {
  if (state.kind === "ready") return Infinity;
  return state.kind === "not-ready" ? state.sinceMs + NOT_READY_MS : -Infinity;
}

/** The claims of a pod as NAMESPACE/NAME, those of ephemeral volumes included. */
export function claimsOf(pod: Pod): readonly string[] {
  return (pod.spec?.volumes ?? []).flatMap((volume) => claimOf(pod, volume) ?? []);
}

function claimOf({ metadata }: Pod, volume: Volume): string | undefined {
  const name =
    volume.ephemeral === undefined
      ? volume.persistentVolumeClaim?.claimName
      : `${metadata?.name ?? ""}-${volume.name}`;
  return name === undefined ? undefined : `${metadata?.namespace ?? ""}/${name}`;
}

/**
 * Why a lost node loses a volume now; undefined if it keeps it. `users` are the pods of the node
 * that use the volume, undefined if some of them may be in namespaces that are not watched.
 */
export function revocationCause(
  state: NodeState,
  users: readonly Pod[] | undefined,
  nowMs: number,
): string | undefined {
  switch (state.kind) {
    case "ready":
      return undefined;
    case "deleted":
      return "the node was deleted";
    case "out-of-service":
      return "the node is out of service";
    case "not-ready":
      return users?.every((pod) => hasEnded(pod) || graceEndMs(pod) <= nowMs) === true
        ? "the node is not Ready, and no pod there needs the volume any more"
        : undefined;
  }
}

function hasEnded({ status }: Pod): boolean {
  return status?.phase === "Succeeded" || status?.phase === "Failed";
}

/** Until this time a deleted pod may still write; Infinity for a pod that is not deleted. */
export function graceEndMs({ metadata }: Pod): number {
  const time = metadata?.deletionTimestamp;
  return time === undefined ? Infinity : Date.parse(time);
}

/** The decision on force-deleting a pod. `wait`: the targets have not confirmed the fence yet. */
export type PodVerdict =
  | { readonly kind: "delete" | "wait" }
  | { readonly kind: "keep"; readonly why: string };

/**
 * Whether a terminating pod of a lost node may be removed without its kubelet: only if it cannot
 * write to anything that its successor will mount. `maps` has the maps of its Rawstor claims.
 */
export function judgePod(pod: Pod, maps: ReadonlyMap<string, RawstorMapSpec>): PodVerdict {
  let verdict: PodVerdict = { kind: "delete" };
  for (const volume of pod.spec?.volumes ?? []) {
    if (Object.keys(volume).some((source) => LOCAL_SOURCES.has(source))) continue;
    const spec = maps.get(claimOf(pod, volume) ?? "");
    if (spec === undefined) {
      return { kind: "keep", why: `Rawstor cannot fence its volume ${volume.name}` };
    }
    if (attachmentOf(spec)?.node === pod.spec?.nodeName) {
      return { kind: "keep", why: `its volume ${volume.name} is still attached to the node` };
    }
    // A later revocation of another node replaces the record, and its epoch fences this node too.
    if (spec.revocation !== undefined && spec.revocation.fenced !== true)
      verdict = { kind: "wait" };
  }
  return verdict;
}
