// Decides whether a drain may evict running pods that are not ready, even if the disruption budget
// allows no other eviction.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { GroupSeen } from "./groups.ts";
import type { IdentityRecord, Observed } from "./observed.ts";
import { isOwnOrdinal } from "./ordinals.ts";

/**
 * False if an unready pod serves, or may hold in memory, a replica that its partition cannot do
 * without. A pod that serves nothing may be evicted, because its data stays on its volume.
 */
export function canEvictUnreadyPods(
  observed: Observed,
  record: IdentityRecord | undefined,
  committed: CollectionSpec | undefined,
  groups: readonly GroupSeen[],
): boolean {
  const { shardType, inMemory } = effectiveOdgmCollection(observed.collection.spec);
  const hasData = [...(record?.members.values() ?? [])].some(({ kind }) => kind === "formatted");
  // Without a committed generation, the placement of replicas is unknown.
  if (committed === undefined) return !inMemory || !hasData;
  const ready = new Set(observed.pods.filter((pod) => pod.ready).map((pod) => pod.ordinal));
  // This drain evicts no pods of other sites. Whether they have caught up is checked below.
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
