import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import * as fc from "fast-check";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import {
  CollectionSpecSchema,
  MemberStatusSchema,
  SlotAssignmentSchema,
  SlotMoveProgress,
  SlotMoveSchema,
  SlotMoveState,
} from "#api/gen/oaas-admin_pb.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";

import type { MemberSeen } from "./observed.ts";
import type { SlotsSeen } from "./slots.ts";
import {
  initialSlots,
  isEmptyPartition,
  planSlots,
  SLOT_MOVES_MAX,
  slotsLeft,
  slotsSeen,
  slotsToMove,
} from "./slots.ts";

/** A collection that began with `first` partitions and has `count` of them now. */
function collection(first: number, count: number): CollectionSpec {
  return create(CollectionSpecSchema, {
    collection: "shop.Cart",
    generation: 3n,
    partitioning: "Hashed",
    partitions: Array.from({ length: count }, (_, partition) => ({
      partition,
      unslotted: partition >= first,
    })),
    slots: [...initialSlots(first)],
  });
}

/** The next generation, and whether it differs. */
function next(current: CollectionSpec, seen: SlotsSeen, isSettled = true): CollectionSpec {
  const { slots, moves } = planSlots(current, seen, isSettled);
  const generation = current.generation + 1n;
  return create(CollectionSpecSchema, {
    ...current,
    generation,
    slots: slots.map((slot) => create(SlotAssignmentSchema, slot)),
    moves: moves.map((move) => create(SlotMoveSchema, move)),
  });
}

const told = (spec: CollectionSpec, progress: SlotMoveProgress): SlotsSeen => ({
  progress: new Map(spec.moves.map(({ id }) => [id, progress])),
  isKnownToAll: true,
});
const nothing: SlotsSeen = { progress: new Map(), isKnownToAll: true };

function held(spec: CollectionSpec): readonly number[] {
  const counts = spec.partitions.map(() => 0);
  for (const { first, last, partition } of spec.slots) {
    counts[partition] = (counts[partition] ?? 0) + last - first + 1;
  }
  return counts;
}

function owners(spec: CollectionSpec): readonly number[] {
  const found: number[] = [];
  for (const { first, last, partition } of spec.slots) {
    for (let slot = first; slot <= last; slot += 1) found[slot] = partition;
  }
  return found;
}

/** Reports progress for every move, until no move is left. */
function finish(spec: CollectionSpec): CollectionSpec {
  let current = spec;
  for (let turns = 0; turns < 500; turns += 1) {
    const after = next(current, told(current, SlotMoveProgress.CLEANED));
    if (after.moves.length === 0 && slotsLeft(after) === 0) return after;
    current = after;
  }
  throw new Error("it never ends");
}

describe("slots of added partitions", () => {
  it("come in equal shares, from the end of each old partition", () => {
    const first = next(collection(2, 4), nothing);
    const plain = first.moves.map(({ from, to, slots }) => ({
      route: `${from} to ${to}`,
      slots: slots.map(({ first: low, last }) => `${low}-${last}`),
    }));
    expect(plain).toEqual([
      { route: "0 to 2", slots: ["1024-2047"] },
      { route: "1 to 3", slots: ["3072-4095"] },
    ]);
    expect(held(finish(first))).toEqual([1024, 1024, 1024, 1024]);
  });

  it("move one step at a time, when the step is due", () => {
    const copying = next(collection(2, 4), nothing);
    const state = (spec: CollectionSpec) => [...new Set(spec.moves.map((move) => move.state))];
    expect(next(copying, told(copying, SlotMoveProgress.COPYING)).moves).toEqual(copying.moves);
    const copied = told(copying, SlotMoveProgress.COPIED);
    // A member may still serve a generation that lacks the move.
    expect(next(copying, { ...copied, isKnownToAll: false }).moves).toEqual(copying.moves);
    const cutOver = next(copying, copied);
    expect(state(cutOver)).toEqual([SlotMoveState.CUT_OVER]);
    expect(cutOver.slots).toEqual(copying.slots);
    expect(next(cutOver, told(cutOver, SlotMoveProgress.CUT_OVER)).moves).toEqual(cutOver.moves);
    const activated = next(cutOver, told(cutOver, SlotMoveProgress.ACTIVATED));
    expect(state(activated)).toEqual([SlotMoveState.ACTIVATED]);
    expect(held(activated)).toEqual([1024, 1024, 1024, 1024]);
    expect(next(activated, told(activated, SlotMoveProgress.ACTIVATED)).moves).toHaveLength(
      activated.moves.length,
    );
    expect(next(activated, told(activated, SlotMoveProgress.CLEANED)).moves).toEqual([]);
  });

  it("wait until every partition is placed and every member has the generation", () => {
    expect(next(collection(2, 4), nothing, false).moves).toEqual([]);
    expect(next(collection(2, 4), { ...nothing, isKnownToAll: false }).moves).toEqual([]);
  });

  it("of Mst advance with the slowest replica, first of the target and then of the source", () => {
    const members = [0, 1, 2].map((ordinal) => ({
      id: BigInt(ordinal + 1),
      ordinal,
      incarnation: `i${ordinal}`,
    }));
    const base = next(collection(1, 2), nothing);
    const at = (state: SlotMoveState) =>
      create(CollectionSpecSchema, {
        generation: base.generation,
        shardType: "Mst",
        members,
        partitions: [
          { partition: 0, members: [1n, 2n] },
          { partition: 1, members: [2n, 3n], unslotted: true },
        ],
        moves: base.moves.map((move) => ({ ...move, state })),
      });
    const id = base.moves[0]?.id ?? 0n;
    const { COPYING, COPIED, CLEANED } = SlotMoveProgress;
    /** The reports of each member on the partitions that it holds. */
    const seen = (state: SlotMoveState, words: readonly Record<number, SlotMoveProgress>[]) => {
      const told = words.map((word, ordinal): readonly [number, MemberSeen] => {
        const shards = Object.entries(word).map(([partition, progress]) => ({
          partition: Number(partition),
          moves: [{ id, progress }],
        }));
        const status = create(MemberStatusSchema, { incarnation: `i${ordinal}`, shards });
        return [ordinal, { kind: "known", status }];
      });
      return slotsSeen({ members: new Map(told) }, at(state)).progress.get(id);
    };
    const { COPYING: copying, ACTIVATED: activated } = SlotMoveState;
    expect(seen(copying, [{ 0: 0 }, { 0: 0, 1: COPIED }, { 1: COPYING }])).toBe(COPYING);
    expect(seen(copying, [{ 0: 0 }, { 0: 0, 1: COPIED }, { 1: COPIED }])).toBe(COPIED);
    expect(seen(copying, [{ 0: 0 }, { 0: 0, 1: COPIED }])).toBe(0);
    expect(seen(activated, [{ 0: CLEANED }, { 0: 0, 1: 4 }, { 1: 4 }])).toBe(0);
    expect(seen(activated, [{ 0: CLEANED }, { 0: CLEANED, 1: 4 }, { 1: 4 }])).toBe(CLEANED);
  });

  it("do not move if no partition was added", () => {
    expect(next(collection(3, 3), nothing).moves).toEqual([]);
    expect(slotsLeft(collection(3, 3))).toBe(0);
  });

  it("are counted while they have yet to move", () => {
    const spec = collection(2, 4);
    expect([slotsLeft(spec), slotsToMove(spec)]).toEqual([2048, 2048]);
    expect([isEmptyPartition(spec, 1), isEmptyPartition(spec, 2)]).toEqual([false, true]);
    const done = finish(spec);
    expect([slotsLeft(done), slotsToMove(done)]).toEqual([0, 2048]);
    expect(isEmptyPartition(done, 2)).toBe(false);
  });

  it("are spread evenly with the fewest moves, of which only a few run at a time", async () => {
    const sizes = fc.tuple(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 24 }));
    await fc.assert(
      fc.property(sizes, ([first, more]) => {
        const before = collection(first, first + more);
        const begun = next(before, nothing);
        expect(begun.moves.length).toBeLessThanOrEqual(SLOT_MOVES_MAX);
        expect(new Set(begun.moves.map(({ id }) => id)).size).toBe(begun.moves.length);
        const after = finish(begun);
        const counts = held(after);
        expect(counts.reduce((sum, count) => sum + count, 0)).toBe(ODGM_SLOTS.count);
        expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
        const old = owners(before);
        const moved = owners(after).filter((partition, slot) => partition !== old[slot]);
        expect(moved.length).toBe(slotsToMove(before));
        expect(moved.every((partition) => partition >= first)).toBe(true);
      }),
      { numRuns: 20 },
    );
  });
});
