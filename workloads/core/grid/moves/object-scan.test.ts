// The commands that delete many objects find their records with one scan.
import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import type { StoreRange } from "#workloads/core/grid/store/index.ts";
import {
  afterShard,
  encodeRecord,
  entryKey,
  firstObject,
  objectKey,
  parseKey,
} from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { MoveCommand, PartChange } from "./commands.ts";
import { SlotMoves } from "./machine.ts";

const SPANS = [{ first: 0, last: 4_095 }];
const RECORD = encodeRecord({
  version: 1,
  tombstone: false,
  entryCount: 0,
  hasEvent: false,
  inline: [],
  expiry: undefined,
});
const idOf = (number: number): string => `o${String(number).padStart(4, "0")}`;

class Partition extends RecordLayer {
  scans = 0;
  readonly #moves = new SlotMoves(xxh3, {
    swept: { ranges: () => [], slotOf: () => undefined },
    adopt: () => false,
    beside: () => [],
  });

  constructor() {
    super({ number: 1, get: () => undefined, scan: () => [] });
  }

  override scan(range: StoreRange) {
    this.scans += 1;
    return super.scan(range);
  }

  run(command: MoveCommand) {
    return this.#moves.run(command, this);
  }

  wipedBy(command: MoveCommand) {
    return this.#moves.wipedBy(command, this);
  }

  /** Returns the number of objects that the move has brought so far. */
  take(part: number, changes: readonly PartChange[]) {
    this.run({ kind: "take", id: 1, from: 0, spans: SPANS, chain: 1, part, changes });
    return this.#moves.ledger.incoming[0]?.objects;
  }

  content() {
    const items = super.scan({ start: firstObject(1, ""), end: afterShard(1) });
    return Array.from(items, ({ key }) => parseKey(key));
  }
}

/** The changes that replace an object, or delete it if `entries` is negative. */
function changesOf({ id, entries }: { id: number; entries: number }): PartChange[] {
  const keys = Array.from({ length: entries + 1 }, (_, at) => {
    return at === 0 ? objectKey(1, idOf(id)) : entryKey(1, idOf(id), `e${at}`);
  });
  const puts = keys.map((key) => ({ kind: "put" as const, key: key.subarray(4), value: RECORD }));
  return [{ kind: "wipe", id: idOf(id) }, ...puts];
}

it("a part replaces and counts its objects, in any order and among others of any size", async () => {
  const object = fc.record({ id: fc.nat(12), entries: fc.integer({ min: -1, max: 5 }) });
  const part = fc.record({ objects: fc.array(object), isSorted: fc.boolean() });
  const property = fc.property(fc.array(part), (parts) => {
    const [partition, model] = [new Partition(), new Map<number, number>()];
    for (const [at, { objects, isSorted }] of parts.entries()) {
      const ordered = isSorted ? objects.toSorted((a, b) => a.id - b.id) : objects;
      for (const { id, entries } of ordered) model.set(id, entries);
      const live = [...model].filter(([, entries]) => entries >= 0).sort(([a], [b]) => a - b);
      expect(partition.take(at + 1, ordered.flatMap(changesOf))).toBe(live.length);
      const want = live.flatMap(([id, entries]) => Array<string>(entries + 1).fill(idOf(id)));
      expect(partition.content().map(({ id }) => id)).toEqual(want);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

it("a part of 500 objects needs one scan, also if it replaces them", () => {
  const partition = new Partition();
  const changes = Array.from({ length: 500 }, (_, id) => changesOf({ id, entries: 1 })).flat();
  expect([partition.take(1, changes), partition.take(2, changes)]).toEqual([500, 500]);
  expect(partition.scans).toBe(2);
});

it("the source deletes a batch with three scans, and the object at its end completely", () => {
  const partition = new Partition();
  for (let id = 0; id < 500; id += 1) {
    partition.set(objectKey(1, idOf(id)), RECORD);
    for (const key of ["a", "b"]) partition.set(entryKey(1, idOf(id), key), RECORD);
  }
  partition.run({ kind: "begin", id: 1, to: 2, spans: SPANS });
  partition.run({ kind: "cut-over", id: 1, chain: 1 });
  partition.run({ kind: "activated", id: 1 });
  const clean = () => partition.run({ kind: "clean", id: 1 });
  expect(clean()).toEqual({ outcome: { kind: "more" }, objects: -334 });
  expect(partition.scans).toBe(3);
  expect(partition.content()).toHaveLength(3 * 166);
  expect(clean()).toEqual({ outcome: { kind: "done" }, objects: -166 });
  expect(partition.content()).toEqual([]);
});

it("an object with few keys and many bytes is announced, so that Raft reads it in steps", () => {
  const partition = new Partition();
  const value = new Uint8Array(1024 * 1024);
  for (const id of ["large", "small"]) partition.set(objectKey(1, id), RECORD);
  for (let at = 0; at < 900; at += 1) partition.set(entryKey(1, "large", `e${at}`), value);
  partition.run({ kind: "begin", id: 1, to: 2, spans: SPANS });
  partition.run({ kind: "cut-over", id: 1, chain: 1 });
  partition.run({ kind: "activated", id: 1 });
  const clean = { kind: "clean", id: 1 } as const;
  expect(partition.wipedBy(clean)).toEqual(["large"]);
  expect(partition.run(clean)).toEqual({ outcome: { kind: "done" }, objects: -2 });
  expect(partition.content()).toEqual([]);
});
