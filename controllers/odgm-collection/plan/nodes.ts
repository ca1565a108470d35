import type { CollectionSpec, PartitionAssignment } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";

import type { CollectionCall } from "./calls.ts";
import { ACCEPT_DATA_LOSS } from "./generation.ts";
import type { GroupSeen } from "./groups.ts";
import type { MetaSeen } from "./meta.ts";
import type { IdentityRecord, MemberRecord, Observed, ObservedClaim } from "./observed.ts";
import { firstOrdinal, wantedPods } from "./ordinals.ts";
import { restart } from "./restart.ts";

/** The result of {@link planNodes}. */
export interface NodesPlan {
  /** The number of replicas of the StatefulSet. */
  readonly nodes: number;
  /** The record with removable members marked and removed members left out. */
  readonly record: IdentityRecord;
  /** Ordinals of the members that are to be removed and may still hold data or a vote. */
  readonly leaving: ReadonlySet<number>;
  /** The calls that delete the claims of removed members. */
  readonly calls: readonly CollectionCall[];
  readonly refusal?: { readonly reason: string; readonly path: string; readonly message: string };
  readonly progress?: { readonly reason: string; readonly message: string };
}

/**
 * Decides the number of data pods, and removes members in steps: their partitions move away, the
 * record marks them as evacuated, the pod is deleted, and then the claim. Every step depends only
 * on the stored record, so a restarted operator resumes the work. Raising `nodes` again is possible
 * at every step.
 */
export function planNodes(
  observed: Observed,
  record: IdentityRecord,
  meta: MetaSeen,
  groups: readonly GroupSeen[],
): NodesPlan {
  const { shardType, inMemory } = effectiveOdgmCollection(observed.collection.spec);
  const nodes = wantedPods(observed);
  const stay = { nodes, record, leaving: new Set<number>(), calls: [] };
  if (nodes === 0) return stay;
  const first = firstOrdinal(observed);
  const present = observed.set?.replicas ?? 0;
  const hasPod = (ordinal: number): boolean => ordinal < first + present;
  const beyond = [...record.members].filter(([ordinal]) => isUnwanted(observed, ordinal));
  const ordinals = beyond
    .flatMap(([ordinal, { kind }]) => (kind === "evacuated" ? [] : [ordinal]))
    .sort((a, b) => a - b);
  const isAtRest = present === 0 && observed.pods.length === 0;
  const last = ordinals.findLast((ordinal) => ordinal >= first + nodes);
  if (isAtRest && last !== undefined && shardType === "Basic" && !inMemory) {
    const message =
      `member ${last} may hold partitions, which is unknown while there are no pods; set it to ` +
      `at least ${last - first + 1}`;
    return { ...stay, refusal: { reason: REASONS.Unsupported, path: "spec.nodes", message } };
  }
  const isDone = (ordinal: number): boolean => holdsNothing(observed, meta, groups, ordinal);
  const leaving = ordinals.filter((ordinal) => !isDone(ordinal));
  const held = ordinals.filter((ordinal) => hasPod(ordinal) || leaving.includes(ordinal));
  const kept = shardType === "Basic" ? held.filter(hasPod) : held;
  const gone = beyond.filter(([ordinal, member]) => mayForget(observed, ordinal, member));
  const progress = leavingProgress(observed, meta, leaving);
  return {
    nodes: Math.max(nodes, ...kept.map((ordinal) => ordinal - first + 1)),
    record: markRecord(record, { beyond: beyond.map(([ordinal]) => ordinal), leaving, gone }),
    leaving: new Set(leaving),
    calls: [...planClaims(observed, record, meta), ...planMovedClaim(observed, record, meta)],
    ...(progress === undefined ? {} : { progress }),
  };
}

/** True for a member beyond the wanted pods, and for one that a move is emptying. */
function isUnwanted(observed: Observed, ordinal: number): boolean {
  const end = firstOrdinal(observed) + wantedPods(observed);
  return ordinal >= end || ordinal === observed.move?.leaving;
}

/**
 * True if this member has no partition and no vote, according to the committed generation, the
 * leaders of all groups, and the member's own report if it is reachable.
 */
function holdsNothing(
  observed: Observed,
  meta: MetaSeen,
  groups: readonly GroupSeen[],
  ordinal: number,
): boolean {
  const { committed, isNew } = meta;
  if (committed === undefined) return isNew;
  if (holds(committed, ordinal) || !groups.every((group) => group.settled)) return false;
  if (isVoter(committed, ordinal) || !meta.isWhole) return false;
  const seen = observed.members.get(ordinal);
  return seen?.kind !== "known" || seen.status.shards.length === 0;
}

function idsOf(committed: CollectionSpec, ordinal: number): readonly bigint[] {
  return committed.members.filter((member) => member.ordinal === ordinal).map(({ id }) => id);
}

/** True if the generation assigns a replica to this member, even a retiring one. */
export function holds(committed: CollectionSpec, ordinal: number): boolean {
  const ids = idsOf(committed, ordinal);
  return committed.partitions.some((entry) => isHeldBy(entry, ids));
}

/** True if one of these members holds the partition, even as a retiring replica. */
function isHeldBy({ members, retiring }: PartitionAssignment, ids: readonly bigint[]): boolean {
  return [...members, ...retiring].some((id) => ids.includes(id));
}

function isVoter(committed: CollectionSpec, ordinal: number): boolean {
  return idsOf(committed, ordinal).some((id) => committed.metaVoters.includes(id));
}

function markRecord(
  record: IdentityRecord,
  marks: {
    readonly beyond: readonly number[];
    readonly leaving: readonly number[];
    readonly gone: readonly (readonly [number, MemberRecord])[];
  },
): IdentityRecord {
  const members = new Map(record.members);
  for (const ordinal of marks.beyond) {
    if (!marks.leaving.includes(ordinal)) members.set(ordinal, { kind: "evacuated" });
  }
  for (const [ordinal] of marks.gone) members.delete(ordinal);
  return { ...record, members };
}

/**
 * True once the pod and claim of an evacuated member are gone, so that its entry can be deleted.
 */
function mayForget(observed: Observed, ordinal: number, member: MemberRecord): boolean {
  return member.kind === "evacuated" && isDown(observed, ordinal) && !hasClaim(observed, ordinal);
}

/** True if the StatefulSet excludes this ordinal and its pod no longer exists. */
function isDown(observed: Observed, ordinal: number): boolean {
  if ((observed.set?.replicas ?? 0) > ordinal - firstOrdinal(observed)) return false;
  return observed.pods.every((pod) => pod.ordinal !== ordinal);
}

function hasClaim(observed: Observed, ordinal: number): boolean {
  return observed.claims.some((claim) => claim.ordinal === ordinal);
}

/** True for the claim of an evacuated member, whose volume need not be retained. */
export function isEvacuated(
  observed: Observed,
  record: IdentityRecord,
  claim: ObservedClaim,
): boolean {
  if (wantedPods(observed) === 0 || !isUnwanted(observed, claim.ordinal)) return false;
  return record.members.get(claim.ordinal)?.kind === "evacuated";
}

/** Deletes the claims of removed members. */
function planClaims(
  observed: Observed,
  record: IdentityRecord,
  { committed, isWhole }: MetaSeen,
): readonly CollectionCall[] {
  // The hub may have placed a replica on the member before it saw the record, so the claim stays
  // until the generation no longer lists the member.
  const isAwaited = (ordinal: number): boolean =>
    observed.collection.spec.group !== undefined &&
    (committed === undefined || !isWhole || idsOf(committed, ordinal).length > 0);
  return observed.claims.flatMap((claim): CollectionCall[] => {
    const { ordinal, deleting } = claim;
    if (deleting || !isEvacuated(observed, record, claim) || !isDown(observed, ordinal)) return [];
    return isAwaited(ordinal) ? [] : deleteClaim(claim);
  });
}

/**
 * Deletes the claim that a move has emptied, and then the pod that holds up its deletion. The
 * StatefulSet recreates both, so its controller must have seen the template of the move.
 */
function planMovedClaim(
  observed: Observed,
  record: IdentityRecord,
  { committed }: MetaSeen,
): readonly CollectionCall[] {
  const { set, claims, pods } = observed;
  const claim = claims.find(({ uid }) => uid === set?.move?.replacedClaim);
  if (claim === undefined || !isEvacuated(observed, record, claim)) return [];
  if (committed === undefined || idsOf(committed, claim.ordinal).length > 0) return [];
  if (set?.updateRevision === undefined) return [];
  if (!claim.deleting) return deleteClaim(claim);
  return pods.filter((pod) => pod.ordinal === claim.ordinal && !pod.deleting).map(restart);
}

/** Deletes a claim once its volume has the original reclaim policy. */
function deleteClaim({ name, uid, volume }: ObservedClaim): CollectionCall[] {
  const original = volume?.originalReclaimPolicy;
  if (original !== undefined && original !== volume?.reclaimPolicy) return [];
  return [{ kind: "delete-claim", name, uid }];
}

function leavingProgress(
  observed: Observed,
  meta: MetaSeen,
  leaving: readonly number[],
): NodesPlan["progress"] {
  const [first] = leaving;
  const { committed } = meta;
  if (first === undefined) return undefined;
  if (committed === undefined) {
    const present = observed.set?.replicas ?? 0;
    const message = `${present} data pods stay until the meta group reports partition holders`;
    return { reason: REASONS.WaitingForPods, message };
  }
  const ids = idsOf(committed, first);
  const count = committed.partitions.filter((entry) => isHeldBy(entry, ids)).length;
  const what = count === 0 ? "its last replicas are being removed" : `it holds ${count} partitions`;
  const message = `member ${first} is being removed: ${what}${lossAdvice(observed, meta, first)}`;
  return { reason: REASONS.Draining, message };
}

/** An Mst replica may hold the only copy of its last writes: only an administrator can drop it. */
function lossAdvice(observed: Observed, { committed }: MetaSeen, ordinal: number): string {
  const member = committed?.members.find((one) => one.ordinal === ordinal);
  const seen = observed.members.get(ordinal);
  const isThere = seen?.kind === "known" && seen.status.incarnation === member?.incarnation;
  if (committed?.shardType !== "Mst" || member === undefined || isThere) return "";
  const annotation = `${ACCEPT_DATA_LOSS}=${member.incarnation}`;
  return (
    `, and does not answer: restore it, or accept the loss of its last writes with the ` +
    `annotation ${annotation} on OdgmCollection ${podOwnerName(observed.collection)}`
  );
}
