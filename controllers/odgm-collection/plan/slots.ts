// Plans the moves of slots. A partition that is added to a Hashed collection begins without slots
// and takes an equal share from the partitions that have more; no other slots move. A move advances
// by one generation per step, as its source reports progress: the source copies the data, gives up
// the slots once all members know of the move, and deletes its copy once the target serves them.
import { create } from "@bufbuild/protobuf";

import type { CollectionSpec, SlotAssignment, SlotMove, SlotSpan } from "#api/gen/oaas-admin_pb.ts";
import { SlotMoveProgress, SlotMoveState, SlotSpanSchema } from "#api/gen/oaas-admin_pb.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";

import type { Observed } from "./observed.ts";

const { COPYING, CUT_OVER, ACTIVATED } = SlotMoveState;

/** Maximum number of concurrent slot moves in one collection. */
export const SLOT_MOVES_MAX = 8;

/** The members' reports on slot moves. */
export interface SlotsSeen {
  /** The progress of each move, by its id. */
  readonly progress: ReadonlyMap<bigint, number>;
  /** Every member of the committed generation is reachable and serves that generation. */
  readonly isKnownToAll: boolean;
}

/** The value for a collection whose committed generation is absent or unknown. */
export const NO_SLOTS_SEEN: SlotsSeen = { progress: new Map(), isKnownToAll: false };

/** The slot assignment and the moves of a generation. */
export interface PlannedSlots {
  readonly slots: readonly Pick<SlotAssignment, "first" | "last" | "partition">[];
  readonly moves: readonly Pick<SlotMove, "id" | "from" | "to" | "slots" | "state">[];
}

/** Derives the progress of the moves from the members' reports. */
export function slotsSeen(
  observed: Pick<Observed, "members">,
  committed: CollectionSpec | undefined,
): SlotsSeen {
  if (committed === undefined) return NO_SLOTS_SEEN;
  const progress = new Map<bigint, number>();
  for (const seen of observed.members.values()) {
    if (seen.kind !== "known") continue;
    for (const move of seen.status.shards.flatMap((shard) => shard.moves)) {
      // Takes the maximum: until the slots are given up, only the leader knows the progress.
      progress.set(move.id, Math.max(move.progress, progress.get(move.id) ?? 0));
    }
  }
  if (committed.shardType === "Mst") {
    for (const move of committed.moves)
      progress.set(move.id, slowestProgress(observed, committed, move));
  }
  const isKnownToAll = committed.members.every(({ ordinal, incarnation }) => {
    const seen = observed.members.get(ordinal);
    if (seen?.kind !== "known" || seen.status.incarnation !== incarnation) return false;
    return seen.status.generation >= committed.generation;
  });
  return { progress, isKnownToAll };
}

/**
 * Mst partitions have no leader: the progress of a move is that of the target's slowest replica
 * and, once all have the data, that of the source replica that is slowest to clean up.
 */
function slowestProgress(
  { members }: Pick<Observed, "members">,
  committed: CollectionSpec,
  { id, from, to, state }: SlotMove,
): number {
  const end = state === ACTIVATED ? from : to;
  const replicas = committed.partitions.find(({ partition }) => partition === end)?.members ?? [];
  const reported = replicas.map((replica) => {
    const member = committed.members.find((one) => one.id === replica);
    const seen = member === undefined ? undefined : members.get(member.ordinal);
    if (seen?.kind !== "known" || seen.status.incarnation !== member?.incarnation) return 0;
    const shard = seen.status.shards.find(({ partition }) => partition === end);
    return shard?.moves.find((move) => move.id === id)?.progress ?? 0;
  });
  return Math.min(...reported);
}

/** Contiguous, near-equal slot ranges for `partitions` partitions, in order. */
export function initialSlots(partitions: number): PlannedSlots["slots"] {
  return Array.from({ length: partitions }, (_, partition) => ({
    first: Math.floor((partition * ODGM_SLOTS.count) / partitions),
    last: Math.floor(((partition + 1) * ODGM_SLOTS.count) / partitions) - 1,
    partition,
  }));
}

/**
 * Returns the slot assignment and the moves of the next generation. New moves begin only if
 * `isSettled` is true, which means that every partition is placed, has a leader and is whole.
 */
export function planSlots(
  current: CollectionSpec,
  seen: SlotsSeen,
  isSettled: boolean,
): PlannedSlots {
  const owners = ownersOf(current.slots);
  const moves = current.moves.flatMap((move) => nextStep(move, seen));
  for (const { to, slots, state } of moves) {
    if (state !== ACTIVATED) continue;
    for (const { first, last } of slots) owners.fill(to, first, last + 1);
  }
  const slots = rangesOf(owners);
  const mayBegin = current.moves.length === 0 && isSettled && seen.isKnownToAll;
  return { slots, moves: mayBegin ? newMoves(current, owners) : moves };
}

/** Returns the move, advanced by one step if that is due, or no move once it has finished. */
function nextStep(move: SlotMove, { progress, isKnownToAll }: SlotsSeen): readonly SlotMove[] {
  const reached = progress.get(move.id) ?? SlotMoveProgress.UNSPECIFIED;
  const at = (state: SlotMoveState): readonly SlotMove[] => [{ ...move, state }];
  switch (move.state) {
    case COPYING:
      return at(isKnownToAll && reached >= SlotMoveProgress.COPIED ? CUT_OVER : COPYING);
    case CUT_OVER:
      return at(reached >= SlotMoveProgress.ACTIVATED ? ACTIVATED : CUT_OVER);
    case ACTIVATED:
      return reached >= SlotMoveProgress.CLEANED ? [] : at(ACTIVATED);
    default:
      return at(COPYING);
  }
}

/** Creates moves from partitions with more than their share to added partitions with less. */
function newMoves(current: CollectionSpec, owners: readonly number[]): PlannedSlots["moves"] {
  const held = heldBy(owners, current.partitions.length);
  const shares = sharesOf(current);
  const moved: { from: number; to: number; slots: readonly number[] }[] = [];
  for (const { partition: to, unslotted } of current.partitions) {
    let lacking = unslotted ? (shares.get(to) ?? 0) - (held[to]?.length ?? 0) : 0;
    for (const [from, slots] of held.entries()) {
      const surplus = slots.length - (shares.get(from) ?? 0);
      const count = Math.min(lacking, surplus);
      if (count <= 0) continue;
      moved.push({ from, to, slots: slots.splice(slots.length - count) });
      lacking -= count;
    }
  }
  // Ids are unique, because they derive from the generation number, which only increases.
  const first = (current.generation + 1n) * BigInt(ODGM_SLOTS.count);
  return moved.slice(0, SLOT_MOVES_MAX).map(({ from, to, slots }, at) => ({
    id: first + BigInt(at),
    from,
    to,
    slots: spansOf(slots),
    state: COPYING,
  }));
}

/** The number of slots that each partition should have. The remainder goes to the oldest ones. */
function sharesOf({ partitions }: CollectionSpec): ReadonlyMap<number, number> {
  const order = [
    ...partitions.filter(({ unslotted }) => !unslotted),
    ...partitions.filter(({ unslotted }) => unslotted),
  ];
  const least = Math.floor(ODGM_SLOTS.count / order.length);
  const rest = ODGM_SLOTS.count % order.length;
  return new Map(order.map(({ partition }, rank) => [partition, least + (rank < rest ? 1 : 0)]));
}

/** The number of slots that have yet to move, including those that are moving now. */
export function slotsLeft(spec: CollectionSpec): number {
  const held = heldBy(ownersOf(spec.slots), spec.partitions.length);
  const shares = sharesOf(spec);
  const lacking = spec.partitions.map(({ partition, unslotted }) => {
    const share = shares.get(partition) ?? 0;
    return unslotted ? Math.max(0, share - (held[partition]?.length ?? 0)) : 0;
  });
  return lacking.reduce((sum, count) => sum + count, 0);
}

/** The total number of slots that the added partitions are to receive. */
export function slotsToMove(spec: CollectionSpec): number {
  const shares = sharesOf(spec);
  const made = spec.partitions.filter(({ unslotted }) => unslotted);
  return made.reduce((sum, { partition }) => sum + (shares.get(partition) ?? 0), 0);
}

/** Whether the partition was added later and has not received any slots yet. */
export function isEmptyPartition(spec: CollectionSpec, partition: number): boolean {
  const entry = spec.partitions.find((one) => one.partition === partition);
  return entry?.unslotted === true && !spec.slots.some((slot) => slot.partition === partition);
}

function heldBy(owners: readonly number[], partitions: number): number[][] {
  const held: number[][] = Array.from({ length: partitions }, () => []);
  for (const [slot, partition] of owners.entries()) held[partition]?.push(slot);
  return held;
}

function ownersOf(slots: PlannedSlots["slots"]): number[] {
  const owners = new Array<number>(ODGM_SLOTS.count).fill(0);
  for (const { first, last, partition } of slots) owners.fill(partition, first, last + 1);
  return owners;
}

function rangesOf(owners: readonly number[]): PlannedSlots["slots"] {
  const ranges: { first: number; last: number; partition: number }[] = [];
  for (const [slot, partition] of owners.entries()) {
    const range = ranges.at(-1);
    if (range?.partition === partition) range.last = slot;
    else ranges.push({ first: slot, last: slot, partition });
  }
  return ranges;
}

/** Groups sorted slots into contiguous spans. */
function spansOf(slots: readonly number[]): SlotSpan[] {
  const spans: { first: number; last: number }[] = [];
  for (const slot of slots) {
    const span = spans.at(-1);
    if (span?.last === slot - 1) span.last = slot;
    else spans.push({ first: slot, last: slot });
  }
  return spans.map((span) => create(SlotSpanSchema, span));
}
