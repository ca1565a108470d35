// Indexes on real shards. After any history, a query must equal a scan of all objects.
import { describe, expect, it } from "@jest/globals";

import { assert, utf8Decode, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { contentOf, type Query } from "#api/workload/oaas/classes/indexes.ts";
import { dataOf } from "#workloads/core/grid/entries/index.ts";
import { chooseIndex, INDEX_KINDS } from "#workloads/core/grid/indexes/index.ts";
import { recordKeyOf, SlotCopy, type MoveCommand } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite, WriteTerms } from "#workloads/core/grid/store/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import { DamageGuard } from "../storage/damage-guard.ts";
import { objectReader } from "./objects.ts";
import { basicShard, raftShard, type SingleShard } from "./testing/single-shards.ts";

const BY_DAY = { name: "byDay", fields: ["state", "day"], initial: ['"new"', "0"] };
const BY_STATE = { name: "byState", fields: ["state"], initial: ['"new"'] };
const SPANS = [{ first: 0, last: 4095 }];
const GUARD = new DamageGuard(silentLogger);

function put(id: string, fields: object, terms?: WriteTerms): ObjectWrite {
  const sets = Object.entries(fields).map(([key, value]) => {
    return { key, value: new WireWriter().bytes(1, utf8Encode(JSON.stringify(value))).finish() };
  });
  return { kind: "mutate", id, sets, deletes: [], create: true, ...(terms && { terms }) };
}

class Bed {
  readonly single: SingleShard;

  constructor(single: SingleShard) {
    this.single = single;
  }

  write(...writes: readonly ObjectWrite[]): void {
    for (const one of writes) this.single.shard.write(one, { mayGrow: true, view: false }, () => 0);
  }

  async apply(...writes: readonly ObjectWrite[]): Promise<void> {
    this.write(...writes);
    await this.single.settle();
  }

  /** Takes steps until the shard has these indexes. `beside` runs with each, in the same commit. */
  async keep(indexes: readonly IndexDefinition[], beside = (): void => undefined): Promise<number> {
    const { shard, settle } = this.single;
    const wanted = indexes.map(contentOf);
    // The first question raises the feature level of a Raft group.
    if (!shard.indexes.needsStep(wanted)) await settle();
    let steps = 0;
    for (; shard.indexes.needsStep(wanted); steps += 1) {
      beside();
      shard.indexes.step(wanted, () => undefined, GUARD);
      beside();
      await settle();
    }
    return steps;
  }

  async move(command: MoveCommand): Promise<void> {
    this.single.shard.slots.run(command, (outcome) => assert(!("code" in outcome), "it is taken"));
    await this.single.settle();
  }

  /** The ids that a query finds, read in pages of seven; undefined while the index is built. */
  find(where: Query["where"], reverse = false, shard = this.single.shard): string[] | undefined {
    const scan = chooseIndex({ index: "byDay", where, reverse }, [BY_DAY]);
    assert(typeof scan !== "string", "the index serves the query");
    const ids: string[] = [];
    for (let after: string | undefined; ;) {
      const page = shard.indexes.scan(scan, { after, limit: 7 });
      if (typeof page === "string") return undefined;
      ids.push(...page.items.map(({ id }) => id));
      after = page.resumeAfter ?? page.items[6]?.position;
      if (after === undefined) return ids;
    }
  }

  /** The ids with this state by day, from a listing of all objects. */
  scan(state: string): string[] {
    const { shard } = this.single;
    const fieldOf = (id: string, key: string): unknown => {
      const { value } = shard.getValue(id, key);
      return value && JSON.parse(utf8Decode(dataOf(value)) ?? "");
    };
    const { items } = shard.listObjects({ prefix: "", after: undefined, limit: Infinity });
    return items
      .map(({ id }) => id)
      .filter((id) => (fieldOf(id, "state") ?? "new") === state)
      .sort((a, b) => Number(fieldOf(a, "day") ?? 0) - Number(fieldOf(b, "day") ?? 0));
  }

  /** The number of positions, and of the objects that list some. */
  get records(): readonly number[] {
    const { reader } = this.single.shard.slots;
    return [INDEX_KINDS.position, INDEX_KINDS.object].map((kind) => {
      const [start, end] = [kind, kind + 1].map((one) => recordKeyOf(reader.number, one, ""));
      return start && end ? [...reader.scan({ start, end })].length : 0;
    });
  }
}

/** Returns a function that makes 40 random writes to 1,200 objects, some of which are large. */
function writer(bed: Bed): () => void {
  const rng = seededRng(7);
  const below = (count: number): number => Math.floor(rng.next() * count);
  const writeOf = (id: string): ObjectWrite =>
    [
      put(id, { state: ["new", "paid"][below(2)], day: below(9) - 4 }),
      put(id, { day: below(9) / 2 }),
      put(id, { notes: "x".repeat(3_000) }),
      { kind: "mutate" as const, id, sets: [], deletes: ["state", "notes"], create: false },
    ][below(5)] ?? { kind: "delete", id };
  return () => bed.write(...Array.from({ length: 40 }, () => writeOf(`o${below(1_200)}`)));
}

describe.each([
  ["Basic", basicShard],
  ["Raft", raftShard],
] as const)("the indexes of a %s partition", (_, make) => {
  const open = async (): Promise<Bed> => new Bed(await make());

  it("equal a scan on every replica, if objects change while they are built", async () => {
    const bed = await open();
    const write = writer(bed);
    for (let round = 0; round < 40; round += 1) await bed.apply().then(write);
    expect(bed.find({})).toBeUndefined();
    expect(await bed.keep([BY_DAY, BY_STATE], write)).toBeGreaterThan(2);
    await bed.apply();
    for (const state of ["new", "paid"]) {
      const want = bed.scan(state);
      expect(want.length).toBeGreaterThan(50);
      for (const one of bed.single.replicas) expect(bed.find({ state }, false, one)).toEqual(want);
      expect(bed.find({ state }, true)).toEqual(want.toReversed());
    }
    const { objects } = bed.single.shard;
    expect(bed.records).toEqual([2 * objects, objects]);
  });

  it("leave no record when they are dropped, and can be defined again", async () => {
    const bed = await open();
    await bed.apply(...Array.from({ length: 600 }, (_, day) => put(`o${day}`, { day })));
    await bed.keep([BY_DAY, BY_STATE]);
    await bed.keep([BY_STATE]);
    expect([bed.find({}), bed.records]).toEqual([undefined, [600, 600]]);
    await bed.keep([]);
    expect(bed.records).toEqual([0, 0]);
    await bed.keep([BY_DAY]);
    expect(bed.find({ state: "new", day: { gt: 597 } })).toEqual(["o598", "o599"]);
  });

  it("follow the objects of a move, without sending their records", async () => {
    const [source, target] = [await open(), await open()];
    for (const bed of [source, target]) await bed.keep([BY_DAY]);
    await source.apply(put("a", { day: 2 }), put("b", { day: 1, notes: "x".repeat(3_000) }));
    const { reader, slotOfRecord, earlyKinds } = source.single.shard.slots;
    const copy = new SlotCopy(xxh3, () => true, { slotOfRecord, earlyKinds, mirrored: undefined });
    const changes = copy.next(reader).parts.flat();
    const head = { id: 1, spans: SPANS, chain: 1 };
    await target.move({ ...head, kind: "take", from: 1, part: 1, changes });
    await target.move({ kind: "arrive", id: 1, chain: 1, parts: 1, term: 0 });
    expect(target.find({ state: "new" })).toEqual(["b", "a"]);
    await source.move({ kind: "begin", id: 1, to: 1, spans: SPANS });
    await source.move({ kind: "cut-over", id: 1, chain: 1 });
    for (const kind of ["activated", "clean"] as const) await source.move({ kind, id: 1 });
    expect(source.records).toEqual([0, 0]);
  });

  it("answer only once every object has the migrations that they name", async () => {
    const bed = await open();
    const definition = { ...BY_DAY, migrations: 2 };
    const answer = (): unknown => {
      const scan = chooseIndex({ index: "byDay", where: {}, reverse: false }, [definition]);
      assert(typeof scan !== "string", "the index serves the query");
      const page = bed.single.shard.indexes.scan(scan, { after: undefined, limit: 9 });
      return typeof page === "string" ? page : page.items.map(({ id }) => id);
    };
    const after = (migrations: number, day: number) => ({ $oaas: { migrations }, day });
    await bed.apply(
      put("a", { day: 1, $oaas: { migrations: { toString: 1 } } }),
      put("b", after(1, 2)),
      put("c", after(3, 3)),
    );
    await bed.keep([definition]);
    expect(answer()).toBe('must migrate object "a" for index byDay');
    await bed.apply(put("a", after(2, 4)));
    expect(answer()).toBe('must migrate object "b" for index byDay');
    await bed.apply({ kind: "delete", id: "b" });
    expect([answer(), bed.records]).toEqual([
      ["c", "a"],
      [2, 2],
    ]);
  });

  it("are dropped but not built without room", async () => {
    const bed = await open();
    await bed.apply(put("a", { day: 1 }));
    await bed.keep([BY_DAY, BY_STATE]);
    const wanted = [BY_STATE, { ...BY_DAY, fields: ["day", "state"] }].map(contentOf);
    const { indexes } = bed.single.shard;
    while (indexes.needsStep(wanted, false)) {
      indexes.step(wanted, () => undefined, GUARD);
      await bed.apply();
    }
    expect([bed.records, indexes.needsStep(wanted, true)]).toEqual([[1, 1], true]);
  });

  it("keep the times to live of an object that is migrated for them", async () => {
    const bed = await open();
    const termsOf = (ttlMs: number) => ({ ttlMs, entryTtls: [{ key: "day", ttlMs: ttlMs / 2 }] });
    const expiries = () =>
      bed.single.replicas.map(({ slots }) => objectReader(slots.reader).record("a")?.expiry);
    await bed.apply(put("a", { day: 1 }, termsOf(600_000)));
    const before = expiries();
    await bed.apply(put("a", { day: 2 }, { ...termsOf(900_000), isSilent: true }));
    expect([expiries(), bed.single.shard.getValue("a", "day").version]).toEqual([before, 2]);
    await bed.apply(put("a", { day: 3 }, termsOf(900_000)));
    expect(expiries()).not.toEqual(before);
  });

  it("wait while new formats are deferred", async () => {
    expect(await new Bed(await make(1)).keep([BY_DAY])).toBe(0);
  });
});

it("a query skips what has expired, and the sweep moves it to the initial value", async () => {
  const bed = new Bed(await basicShard());
  await bed.keep([BY_DAY]);
  const entryTtls = [{ key: "state", ttlMs: 1 }];
  const paid = { state: "paid", day: 1 };
  await bed.apply(put("a", paid, { entryTtls }), put("b", paid, { ttlMs: 1 }), put("c", paid));
  await new Promise((resolve) => setTimeout(resolve, 5));
  expect(bed.find({ state: "paid" })).toEqual(["c"]);
  bed.single.shard.sweep(Date.now());
  await bed.apply();
  expect([bed.find({ state: "new" }), bed.records]).toEqual([["a"], [2, 2]]);
});
