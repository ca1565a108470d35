// Live queries from the hub to real shards, in virtual time. Only the link and the method are
// scripted.
import { describe, expect, it } from "@jest/globals";

import { assert, joined, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { Partitioning } from "#api/gen/oprc-route_pb.ts";
import { QUERIES_HEADER } from "#api/workload/oaas/calls/watch.ts";
import { contentOf, type Query } from "#api/workload/oaas/classes/indexes.ts";
import { chooseIndex } from "#workloads/core/grid/indexes/index.ts";
import { SlotCopy, type MoveCommand } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import type { Time } from "#workloads/odgm/base/timers.ts";
import type { Member } from "#workloads/odgm/member/member.ts";
import type { SingleShard } from "#workloads/odgm/shards/testing/single-shards.ts";
import { basicShard, raftShard } from "#workloads/odgm/shards/testing/single-shards.ts";
import { DamageGuard } from "#workloads/odgm/storage/damage-guard.ts";
import { JOURNAL_KEYS, LINGER_MS } from "#workloads/odgm/watch/index-journal.ts";
import { IndexPolls } from "#workloads/odgm/watch/index-polls.ts";
import { LeaderPolls } from "#workloads/odgm/watch/leader-polls.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { failedReply, type OnReply, type StreamCall } from "#workloads/platform/stream/index.ts";
import { QueryLog } from "#workloads/sdk/classes/host/query-log.ts";

import { READS_PER_SECOND, RERUN_SPACING_MS, UNREPORTED_MS } from "./live-queries.ts";
import { READONLY, resultOf, WatchBed, type Answer } from "./testing/bed.ts";
import type { TestClient } from "./testing/client.ts";

const INDEX = { name: "byDay", fields: ["owner", "day"], initial: ['""', "0"] };
const ALL = [{ first: 0, last: 4095 }];
/** Long enough for polls, the spacing of runs, and a backoff. */
const CALM_MS = 6_000;

type Asked = Pick<Query, "where"> & { readonly limit?: number };

function put(id: string, fields: object): ObjectWrite {
  const sets = Object.entries(fields).map(([key, value]) => {
    return { key, value: new WireWriter().bytes(1, utf8Encode(JSON.stringify(value))).finish() };
  });
  return { kind: "mutate", id, sets, deletes: [], create: true };
}

async function indexed(make: () => Promise<SingleShard>): Promise<SingleShard> {
  const single = await make();
  const { indexes } = single.shard;
  const wanted = [contentOf(INDEX)];
  // The first question raises the feature level of a Raft group.
  if (!indexes.needsStep(wanted)) await single.settle();
  while (indexes.needsStep(wanted)) {
    indexes.step(wanted, () => undefined, new DamageGuard(silentLogger));
    await single.settle();
  }
  return single;
}

/** A class with two partitions, whose method `get` runs the query in its payload. */
class Bed {
  readonly gateway = new WatchBed();
  readonly partitions: readonly SingleShard[];
  /** How long the answer of a poll travels; undefined loses it. */
  delayMs: () => number | undefined = () => 1;
  isLeading = true;
  readonly #polls: IndexPolls;

  constructor(partitions: readonly SingleShard[]) {
    this.partitions = partitions;
    // A Raft group has a time of its own, in which a strong read would wait.
    const whenReadable = (_: unknown, done: () => void): void => done();
    partitions.forEach(({ shard }, partition) => Object.assign(shard, { partition, whenReadable }));
    const ownerOf = (at: number) =>
      this.isLeading ? { kind: "local", shard: partitions[at]?.shard } : assert(false, "deposed");
    const collection = {
      name: "p.C",
      objectIds: "Folded",
      spec: { shardType: "Basic", members: [] },
      ownerOf,
    };
    const member = { collection: () => collection } as unknown as Member;
    const time = timeOf(this.gateway);
    const settings = { idLengthMax: 160, entryKeys: true };
    this.#polls = new IndexPolls(new LeaderPolls(member, settings, time), time);
    this.route(partitions.length);
    this.gateway.member = (call, reply) =>
      call.method === Method.AWAIT_INDEXES ? this.#poll(call, reply) : undefined;
    this.gateway.method = ({ payload }) => this.answer(JSON.parse(payload) as Asked);
  }

  static async open(make = (): Promise<SingleShard> => basicShard()): Promise<Bed> {
    return new Bed([await indexed(make), await indexed(make)]);
  }

  route(partitions: number): void {
    const slots = ALL.map((span) => ({ ...span, partition: 0 }));
    this.gateway.route({
      partitions,
      partitioning: Partitioning.HASHED,
      slots,
      shardType: "Basic",
    });
  }

  answer(asked: Asked, cls = "p.C"): Answer {
    const log = new QueryLog();
    const query = JSON.stringify({ index: INDEX.name, where: asked.where });
    log.add({ class: cls, query, limit: 1, cursor: undefined });
    const { payload, headers } = resultOf(this.find(asked), 1);
    return { payload, headers: { ...headers, [QUERIES_HEADER]: JSON.stringify(log.classes) } };
  }

  /** The first results of each partition, with their versions. */
  find({ where, limit = 100 }: Asked): readonly string[] {
    const scan = chooseIndex({ index: INDEX.name, where, reverse: false }, [INDEX]);
    assert(typeof scan !== "string", "the index serves the query");
    return this.partitions.flatMap(({ shard }) => {
      const has = (id: string): boolean => ["plain", "owned"].includes(shard.slots.markOf(id).kind);
      const page = shard.indexes.scan(scan, { after: undefined, limit, has });
      assert(typeof page !== "string", "the index is built");
      return page.items.map(({ id, version }) => `${id}@${version}`);
    });
  }

  watch(asked: Asked): TestClient {
    return this.gateway.watch({ body: JSON.stringify(asked) });
  }

  write(partition: number, write: ObjectWrite): void {
    this.partitions[partition]?.shard.write(write, { mayGrow: true, view: false }, () => undefined);
  }

  async move(partition: number, command: MoveCommand): Promise<void> {
    this.partitions[partition]?.shard.slots.run(command, () => undefined);
    await this.pass();
  }

  /** Makes the writes durable, and lets the time pass. */
  async pass(ms = CALM_MS): Promise<void> {
    for (const { settle } of this.partitions) await settle();
    await this.gateway.time.pass(ms);
  }

  #poll({ method, request }: StreamCall, reply: OnReply): () => void {
    const bytes = request instanceof Uint8Array ? request : joined(request);
    const call = { method, request: bytes, timeoutMs: 30_000, headers: {} };
    let stop: (() => void) | undefined;
    const send = (response: Uint8Array | undefined): void => {
      const delayMs = this.delayMs();
      const isLost = response === undefined || delayMs === undefined;
      const sent = isLost
        ? failedReply(0, 13, "INTERNAL", "lost")
        : { ...failedReply(0, 0, "", ""), response };
      stop = this.gateway.time.schedule(delayMs ?? 1, () => reply(sent));
    };
    const respond = {
      ok: ([one]: readonly Uint8Array[]) => send(one),
      fail: () => send(undefined),
    };
    const cancel = this.#polls.answer({ ...call, forwarded: false, isFromMember: true }, respond);
    return () => {
      cancel?.();
      stop?.();
    };
  }
}

function timeOf({ time: clock }: WatchBed): Time {
  const every = (ms: number, run: () => void): (() => void) => {
    const tick = (): void => {
      stop = clock.schedule(ms, tick);
      run();
    };
    let stop = clock.schedule(ms, tick);
    return () => stop();
  };
  return { clock, timers: { schedule: clock.schedule, every, endOfTurn: clock.soon } };
}

describe.each([
  ["Basic", basicShard, [1, 2, 3, 4]],
  ["Raft", raftShard, [5]],
] as const)("on %s partitions", (_, make, seeds) => {
  it.each(seeds)("no result stays stale (seed %d)", async (seed) => {
    const bed = await Bed.open(make);
    const rng = seededRng(seed);
    const below = (count: number): number => Math.floor(rng.next() * count);
    const owner = (): unknown => ["anna", "x".repeat(300), "a\u0000b", 7, null, true][below(6)];
    const queryOf = (): Asked => {
      const wheres = [{}, { owner: owner() }, { day: below(3), owner: owner() }];
      const where = wheres[below(4)] ?? { owner: owner(), day: { gte: 1 } };
      return { where: where as Query["where"], limit: 1 + below(3) };
    };
    const writeOf = (id: string): ObjectWrite =>
      [{ owner: owner() }, { day: below(3) }, { note: below(9) }].map((one) => put(id, one))[
        below(4)
      ] ?? { kind: "delete", id };
    const watches: (readonly [Asked, TestClient])[] = [];
    bed.delayMs = () => (below(10) === 0 ? undefined : below(3) * below(40));
    for (let round = 0; round < 40; round += 1) {
      // Some rounds begin without a poll, as the first one does.
      for (const [, client] of watches.splice(0, below(6) === 0 ? 99 : below(2))) client.leave();
      for (let step = below(8); step >= 0; step -= 1) {
        const asked = queryOf();
        if (below(2) === 0) watches.push([asked, bed.watch(asked)]);
        const id = below(8);
        bed.write(id % 2, writeOf(`o${id}`));
        if (below(12) === 0) bed.isLeading = !bed.isLeading;
        const ms = below(3) === 0 ? below(300) : below(12);
        await (below(2) === 0 ? bed.pass(ms) : bed.gateway.time.pass(ms));
      }
      bed.isLeading = true;
      await bed.pass(2 * CALM_MS);
      const shown = watches.map(([asked, { values }]) => [round, asked, values.at(-1)]);
      expect(shown).toEqual(watches.map(([asked]) => [round, asked, bed.find(asked)]));
    }
  });

  it("follows objects that a move hides and shows without writing them", async () => {
    const bed = await Bed.open(make);
    bed.write(0, put("a", { owner: "anna" }));
    const client = bed.watch({ where: { owner: "anna" } });
    await bed.pass();
    const slots = bed.partitions[0]?.shard.slots;
    assert(slots !== undefined, "the bed has partitions");
    const { reader, slotOfRecord, earlyKinds } = slots;
    const copy = new SlotCopy(xxh3, () => true, { slotOfRecord, earlyKinds, mirrored: undefined });
    const changes = copy.next(reader).parts.flat();
    await bed.move(1, { kind: "take", id: 1, spans: ALL, chain: 1, from: 0, part: 1, changes });
    await bed.move(0, { kind: "begin", id: 1, to: 1, spans: ALL });
    await bed.move(0, { kind: "cut-over", id: 1, chain: 1 });
    await bed.move(1, { kind: "arrive", id: 1, chain: 1, parts: 1, term: 0 });
    expect(client.values.slice(-3)).toEqual([["a@1"], [], ["a@1"]]);
  });
});

it("runs no method for writes that match no query, or while nothing is written", async () => {
  const bed = await Bed.open();
  bed.watch({ where: { owner: "anna", day: 1 } });
  await bed.pass();
  const runs = bed.gateway.runs.length;
  bed.write(0, put("a", { owner: "anna", day: 2 }));
  bed.write(1, put("b", { owner: "ben", day: 1 }));
  await bed.pass(100_000);
  expect(bed.gateway.runs).toHaveLength(runs);
});

it.each([
  ["in one turn", 3 * JOURNAL_KEYS],
  ["between two polls", 500],
])("finds one write among more than a journal holds, %s", async (_, perTurn) => {
  const bed = await Bed.open();
  const client = bed.watch({ where: { owner: "anna" } });
  await bed.pass();
  bed.delayMs = () => 1_000;
  bed.write(0, put("first", { owner: "ben" }));
  await bed.pass(1);
  bed.write(0, put("a", { owner: "anna" }));
  for (let at = 1; at <= JOURNAL_KEYS + 500; at += 1) {
    bed.write(0, put("other", { owner: at }));
    if (at % perTurn === 0) await bed.pass(1);
  }
  await bed.pass();
  expect(client.values).toEqual([[], ["a@1"]]);
});

it("polls a partition that the routing table gains later", async () => {
  const bed = await Bed.open();
  bed.route(1);
  const client = bed.watch({ where: {} });
  await bed.pass();
  bed.write(1, put("a", { day: 1 }));
  await bed.pass();
  bed.route(2);
  await bed.pass();
  expect(client.values).toEqual([[], ["a@1"]]);
});

it("stops listening to writes after the last watch", async () => {
  const bed = await Bed.open();
  const indexes = bed.partitions[0]?.shard.indexes;
  assert(indexes !== undefined, "the bed has partitions");
  const listening: boolean[] = [];
  indexes.listen = (listener) => void listening.push(listener !== undefined);
  const client = bed.watch({ where: {} });
  await bed.pass();
  client.leave();
  await bed.pass(2 * LINGER_MS);
  expect(listening).toEqual([true, false]);
});

it.each([
  ["the spacing of one query", 1, 1_000 / RERUN_SPACING_MS],
  ["the budget of a class", 300, READS_PER_SECOND / 2],
])("keeps constant writes within %s, and then catches up", async (_, count, runsPerSecond) => {
  const bed = await Bed.open();
  const clients = Array.from({ length: count }, (_, at) => bed.watch({ where: {}, limit: at + 1 }));
  await bed.pass();
  const before = bed.gateway.runs.length;
  for (let day = 1; day <= 100; day += 1) {
    bed.write(0, put("a", { day }));
    await bed.pass(50);
  }
  // The budget has saved up one second.
  expect(bed.gateway.runs.length - before).toBeLessThanOrEqual(6 * runsPerSecond + 1);
  await bed.pass();
  expect(new Set(clients.map(({ values }) => String(values.at(-1))))).toEqual(new Set(["a@100"]));
});

it("polls no class of another namespace, whatever a method reports", async () => {
  const bed = await Bed.open();
  const route = { partitions: 2, partitioning: Partitioning.HASHED, shardType: "Basic" };
  const slots = ALL.map((span) => ({ ...span, partition: 0 }));
  bed.gateway.route({}, { ...route, slots, name: "p.D", namespace: "other", linkAddress: "m:1" });
  bed.gateway.method = () => bed.answer({ where: {} }, "p.D");
  const client = bed.watch({ where: {} });
  await bed.pass();
  bed.write(0, put("a", { day: 1 }));
  await bed.pass();
  expect(client.values).toEqual([[]]);
});

describe("during an upgrade", () => {
  it("an older data pod ends the watch with an error that clients retry", async () => {
    const bed = await Bed.open();
    bed.gateway.member = (call, reply) =>
      call.method === Method.AWAIT_INDEXES
        ? bed.gateway.time.schedule(1, () => reply(failedReply(0, 12, "UNSUPPORTED", "unknown")))
        : undefined;
    const client = bed.watch({ where: {} });
    await bed.pass();
    expect(client.error).toMatchObject({ status: 503, code: "SHARD_NOT_READY" });
  });

  it("a run of an older runner that may have queried is repeated", async () => {
    const bed = await Bed.open();
    bed.gateway.method = () => {
      const { payload, headers } = resultOf(bed.find({ where: {} }), 1, false);
      const older = Object.entries(headers).filter(([name]) => name !== QUERIES_HEADER);
      return { payload, headers: Object.fromEntries(older) };
    };
    const client = bed.watch({ where: {} });
    await bed.pass(100);
    bed.write(0, put("a", { day: 1 }));
    await bed.pass(UNREPORTED_MS + 100);
    expect([client.values, bed.gateway.runs.length]).toEqual([[[], ["a@1"]], 2]);
  });

  it.each([
    ["an older runner", "r1", 503],
    ["a function without a class's code", "", 501],
  ])("a stateless method of %s is refused", async (_, codeRevision, status) => {
    // The scripted member makes the calls that the gateway itself must not make.
    const fn = { ...READONLY, stateless: true, confinement: { refusal: "confined" } };
    const bed = new WatchBed({ codeRevision, functions: [fn] });
    bed.method = () => ({ payload: Buffer.from("1") });
    const client = bed.watch();
    await bed.time.pass(100);
    expect(client.status).toBe(status);
  });
});
