// The versions of a class's code that calls can reach. When this changes, gateways run watched
// methods again, and workflows check their conditions. So it must not change when the class only
// scales, not even to zero.
import type { Pod } from "kubernetes-types/core/v1.js";

import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { podTrouble } from "#controllers/objects/index.ts";

import { codePodsOf } from "./methods.ts";
import { HASH_LABEL } from "./replica-sets.ts";

/** The `maxLength` of the field. */
const LENGTH_MAX = 128;

/** The template hashes of the serving pods; those of the last status while there is none. */
export function codeRevisionOf(runtime: ClassRuntime, pods: readonly Pod[]): string | undefined {
  const own = codePodsOf(runtime, pods);
  return own && (revisionsOf(own.filter(mayServe)) || runtime.status?.codeRevision);
}

/**
 * The template hashes of the pods that take new connections or are about to; undefined unless there
 * are several. Starting pods count, because a route takes a moment to reach the members.
 */
export function rolloutRevisionsOf(
  runtime: ClassRuntime,
  pods: readonly Pod[],
): string | undefined {
  const revisions = revisionsOf(codePodsOf(runtime, pods)?.filter(startsOrServes) ?? []);
  return revisions.includes(",") ? revisions : undefined;
}

function revisionsOf(pods: readonly Pod[]): string {
  const hashes = pods.flatMap((pod) => pod.metadata?.labels?.[HASH_LABEL] ?? []);
  return [...new Set(hashes)].sort().join(",").slice(0, LENGTH_MAX);
}

function startsOrServes(pod: Pod): boolean {
  if (pod.metadata?.deletionTimestamp !== undefined) return false;
  return mayServe(pod) || podTrouble(pod) === undefined;
}

/** A terminating pod may still answer on the connections that it has. */
function mayServe({ metadata, status }: Pod): boolean {
  if (metadata?.deletionTimestamp !== undefined) return true;
  return status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
}
