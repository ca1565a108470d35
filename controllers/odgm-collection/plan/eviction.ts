// Whether a drain may take pods that run but are not ready, though the budget forbids any other.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { GroupSeen } from "./groups.ts";
import type { IdentityRecord, Observed } from "./observed.ts";
import { isOwnOrdinal } from "./ordinals.ts";

/**
 * False if one of them serves the last good copy of a partition, or may have it in its memory. What
 * one that serves nothing has on its volume stays there.
 */
export function maySpareUnready(
  observed: Observed,
  record: IdentityRecord | undefined,
  committed: CollectionSpec | undefined,
  groups: readonly GroupSeen[],
): boolean {
  const { shardType, inMemory } = effectiveOdgmCollection(observed.collection.spec);
  const hasData = [...(record?.members.values() ?? [])].some(({ kind }) => kind === "formatted");
  // No member reports which replicas it holds.
  if (committed === undefined) return !inMemory || !hasData;
  const ready = new Set(observed.pods.filter((pod) => pod.ready).map((pod) => pod.ordinal));
  // The pods of other sites are not at stake; whether they have caught up is judged below.
  for (const { ordinal } of committed.members) {
    if (!isOwnOrdinal(observed, ordinal)) ready.add(ordinal);
  }
  return groups.every(({ replicas }) => {
    const held = replicas.some(
      ({ ordinal, serves }) => !ready.has(ordinal) && (serves || inMemory),
    );
    const good = replicas.filter(({ ordinal, caughtUp }) => ready.has(ordinal) && caughtUp).length;
    return !held || (shardType === "Raft" ? 2 * good > replicas.length : good > 0);
  });
}
