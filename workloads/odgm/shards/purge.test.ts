// Purges and listings on real shards: Basic, and three Raft replicas in virtual time.
import { describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { SlotCopy, type MoveCommand } from "#workloads/core/grid/moves/index.ts";
import { afterShard, firstObject, type ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { BasicShard } from "./basic/basic-shard.ts";
import { SKIPPED_MAX } from "./listing.ts";
import { objectReader } from "./objects.ts";
import { FIRST_PURGE_MS, PURGE_PAUSE_MS, PURGE_STEP_RECORDS } from "./purge.ts";
import { tokensAfter } from "./raft/raft-records.ts";
import type { RaftShard } from "./raft/raft-shard.ts";
import { basicShard, raftShard } from "./testing/single-shards.ts";

const SPANS = [{ first: 0, last: 4095 }];
const SETS = [{ key: "n", value: Uint8Array.of(1) }];

const put = (id: string): ObjectWrite => ({
  kind: "mutate",
  id,
  sets: SETS,
  deletes: [],
  create: true,
});
const remove = (id: string): ObjectWrite => ({ kind: "delete", id });

/** A test fixture with a shard that decides writes. */
class Bed {
  readonly shard: BasicShard | RaftShard;
  readonly settle: () => Promise<void>;
  /** The outcomes of writes and commits. */
  readonly heard: string[] = [];
  #nowMs = 0;

  constructor(shard: Bed["shard"], settle: Bed["settle"]) {
    this.shard = shard;
    this.settle = settle;
  }

  write(write: ObjectWrite, token?: ExclusiveToken): void {
    this.shard.write(write, { mayGrow: true, view: false, token }, (outcome) => {
      this.heard.push(outcome.kind === "refused" ? outcome.failure.code : outcome.kind);
    });
  }

  async apply(...writes: readonly ObjectWrite[]): Promise<void> {
    for (const write of writes) this.write(write);
    await this.settle();
  }

  async move(command: MoveCommand): Promise<void> {
    this.shard.slots.run(command, (outcome) => {
      this.heard.push("code" in outcome ? outcome.code : outcome.kind);
    });
    await this.settle();
  }

  /** Waits for a pass, and takes its first step. */
  beginPass(): boolean {
    this.shard.purge.step(this.#nowMs);
    this.#nowMs += PURGE_PAUSE_MS;
    return this.step();
  }

  step(): boolean {
    return this.shard.purge.step(this.#nowMs);
  }

  async endPass(): Promise<void> {
    do await this.settle();
    while (this.step());
  }

  /** The first batch on Raft only raises the feature level. */
  async passes(count = 2): Promise<void> {
    for (let pass = 0; pass < count; pass += 1) if (this.beginPass()) await this.endPass();
  }

  async token(id: string, isHeld?: () => boolean): Promise<ExclusiveToken> {
    let issued: ExclusiveToken | undefined;
    this.shard.issueToken(id, (token) => (issued = "term" in token ? token : undefined), isHeld);
    await this.settle();
    assert(issued !== undefined, "a token");
    return issued;
  }

  /** Runs a method that writes the object at the version that it has read. */
  call(id: string): void {
    const { invocations } = this.shard;
    invocations.lease(id, (lease) => {
      assert("token" in lease, "a lease");
      const record = objectReader(lease.reader).record(id);
      const expectedVersion = record === undefined || record.tombstone ? 0 : record.version;
      const effects = { writes: [{ ...put(id), expectedVersion }], token: lease.token, depth: 0 };
      const command = { kind: "finish", keyed: undefined } as const;
      invocations.run({ command, place: id, effects }, (outcome) => {
        this.heard.push("code" in outcome ? outcome.code : outcome.kind);
      });
      lease.release();
    });
  }

  get records(): number {
    const { reader } = this.shard.slots;
    const { number } = reader;
    return [...reader.scan({ start: firstObject(number, ""), end: afterShard(number) })].length;
  }

  get tokens(): readonly string[] {
    return tokensAfter(this.shard.slots.reader, undefined, 10).map(({ id }) => id);
  }
}

async function basic(isAllowed = true): Promise<Bed> {
  const { shard, settle } = await basicShard(isAllowed ? 2 : 1);
  return new Bed(shard, settle);
}

async function raft(hasCallFormat = true): Promise<Bed> {
  const { shard, settle } = await raftShard(hasCallFormat ? 2 : 1);
  return new Bed(shard, settle);
}

/** A partition that has purged the object "old" at version 3. */
async function purged(make: () => Promise<Bed>): Promise<Bed> {
  const bed = await make();
  await bed.apply(put("old"), put("old"), remove("old"));
  await bed.passes();
  expect(bed.records).toBe(0);
  return bed;
}

describe.each([
  ["Basic", basic],
  ["Raft", raft],
] as const)("a %s partition", (_, make) => {
  it("lists and purges many tombstones in bounded steps", async () => {
    const bed = await purged(make);
    const ids = Array.from({ length: SKIPPED_MAX + 1 }, (_, at) => `gone${1000 + at}`);
    await bed.apply(...ids.map(put), put("live"));
    await bed.apply(...ids.map(remove));
    const page = { prefix: "", after: undefined, limit: 1 };
    const { items, resumeAfter: after } = bed.shard.listObjects(page);
    expect([items, after]).toEqual([[], ids[SKIPPED_MAX - 1]]);
    expect(bed.shard.listObjects({ ...page, after }).items).toMatchObject([{ id: "live" }]);
    bed.beginPass();
    await bed.settle();
    expect(bed.records).toBe(ids.length + 1 - PURGE_STEP_RECORDS);
    await bed.endPass();
    expect([bed.records, bed.shard.objects]).toEqual([1, 1]);
  });

  it("repeats no version of a purged object", async () => {
    const bed = await make();
    await bed.apply(put("low"), remove("low"), put("old"), put("old"), remove("old"), put("z"));
    await bed.passes();
    await bed.apply(remove("z"));
    await bed.passes();
    expect(bed.records).toBe(0);
    await bed.apply(put("old"));
    expect(bed.shard.get("old")?.version).toBe(4);
  });

  it("keeps an object that is created again before or after the purge is decided", async () => {
    const bed = await purged(make);
    await bed.apply(put("a"), remove("a"), put("b"), remove("b"));
    bed.write(put("a"));
    bed.beginPass();
    bed.write(put("b"));
    await bed.endPass();
    expect(["a", "b"].map((id) => bed.shard.get(id)?.version)).toEqual([6, 6]);
  });

  it("keeps its tombstones during a move", async () => {
    const bed = await purged(make);
    await bed.apply(put("a"), remove("a"));
    const begun = bed.move({ kind: "begin", id: 1, to: 1, spans: SPANS });
    bed.beginPass();
    await begun;
    await bed.passes();
    expect(bed.records).toBe(1);
  });

  it("gives its floor to the target of a move", async () => {
    const [source, target] = [await purged(make), await make()];
    const { reader, slotOfRecord, earlyKinds } = source.shard.slots;
    const copy = new SlotCopy(xxh3, () => true, { slotOfRecord, earlyKinds, mirrored: undefined });
    const changes = copy.last(reader).parts.flat();
    // A move raises the target's feature level before it copies.
    target.shard.slots.mirroring();
    const head = { kind: "take", id: 1, from: 1, spans: SPANS, chain: 1 } as const;
    await target.move({ ...head, part: 1, changes: [] });
    await target.move({ ...head, part: 2, changes });
    await target.move({ kind: "arrive", id: 1, chain: 1, parts: 2, term: 0 });
    await target.apply(put("old"));
    expect(target.shard.get("old")?.version).toBe(4);
  });

  it("purges nothing while new formats are deferred", async () => {
    const bed = await make(false);
    await bed.apply(put("a"), remove("a"));
    await bed.passes();
    expect(bed.records).toBe(1);
  });

  it("does not scan again while it is idle", async () => {
    const bed = await purged(make);
    await bed.passes();
    expect(bed.beginPass()).toBe(false);
  });
});

describe("a Raft leader", () => {
  it("purges unused tokens, which stay stale and are not issued again", async () => {
    const bed = await purged(raft);
    const [old, newest] = [await bed.token("a"), await bed.token("a")];
    const held = await bed.token("held", () => true);
    await bed.passes();
    expect(bed.tokens).toEqual(["held"]);
    bed.write(put("a"), old);
    bed.write(put("held"), held);
    expect((await bed.token("a")).term).toBeGreaterThan(newest.term);
    expect(bed.heard.slice(-2)).toEqual(["TOKEN_STALE", "done"]);
  });

  it("keeps a token that is issued just before the purge", async () => {
    const bed = await purged(raft);
    await bed.token("a");
    await bed.passes(1);
    bed.beginPass();
    const issued = bed.token("a");
    bed.step();
    await issued;
    expect(bed.tokens).toEqual(["a"]);
  });

  it("commits the methods that run beside each step of a purge", async () => {
    const bed = await purged(raft);
    bed.call("idle");
    await bed.apply(put("gone"), remove("gone"));
    await bed.passes(1);
    await bed.apply(put("gone"), remove("gone"));
    bed.call("busy");
    await bed.settle();
    bed.heard.length = 0;
    // The steps remove the tombstone, remove the token of "idle", and raise the token floor.
    bed.beginPass();
    for (const id of ["new", "idle", "busy"]) {
      bed.call(id);
      bed.call(id);
      await bed.settle();
      bed.step();
    }
    expect(bed.heard).toEqual(Array.from({ length: 6 }, () => "done"));
  });
});

it("a shard that restarts every half hour still purges", async () => {
  const bed = await basic();
  await bed.apply(put("a"), remove("a"));
  for (const nowMs of [0, FIRST_PURGE_MS - 1]) bed.shard.purge.step(nowMs);
  await bed.settle();
  expect(bed.records).toBe(1);
  bed.shard.purge.step(1_800_000 - 1);
  await bed.settle();
  expect(bed.records).toBe(0);
});
