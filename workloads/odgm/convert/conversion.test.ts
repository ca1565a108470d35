// Tests a conversion on the real engine in memory: the resulting records, also after a power
// failure, and its obstacles. Calls are tested in
// test/conformance/odgm/replication/conversion*.test.ts.
import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { ConversionState } from "#api/gen/oaas-admin_pb.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";
import type { Store } from "#workloads/core/grid/store/index.ts";
import {
  objectKey,
  rememberedKey,
  shardKey,
  StoreError,
} from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { MemoryBackend } from "#workloads/platform/kv/testing/memory-engine.ts";
import {
  crashed,
  memoryBackend,
  openMemoryEngine,
} from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { stateRanges, withNumber } from "../raft/keys.ts";
import { GroupLog } from "../raft/log.ts";
import { decodeStateRecord, GroupState } from "../raft/state.ts";
import { BasicShard } from "../shards/basic/basic-shard.ts";
import { IDEMPOTENCY_TTL_MS } from "../shards/basic/idempotency-records.ts";
import { CALL_FORMAT_LEVEL, PURGE_LEVEL } from "../shards/raft/raft-commands.ts";
import { decodeSealed, readSessions } from "../shards/raft/raft-records.ts";
import type { WriteOutcome } from "../shards/shard.ts";
import { Committer } from "../storage/committer.ts";
import { Conversion, type ConversionHost } from "./conversion.ts";
import { LiveDigest } from "./live-digest.ts";
import { rewriteKeys } from "./records.ts";

const NUMBER = 3;
/** More keys than one commit rewrites. */
const KEYS = 1_500;

async function openPartition(backend: MemoryBackend) {
  const opened = await openMemoryEngine(backend, { timers: new VirtualTimers() });
  if (opened.kind === "damaged") throw new Error(opened.message);
  const store: Store = opened.engine;
  const observer = { committed: () => undefined };
  const committer = new Committer(store, { observer, log: silentLogger });
  const shard = new BasicShard({
    partition: 0,
    number: NUMBER,
    incarnation: "i",
    store,
    committer,
  });
  const host: ConversionHost = {
    store,
    committer,
    hasher: xxh3,
    incarnation: "i",
    log: silentLogger,
    allowExtendedFormat: () => Promise.resolve(),
    onChange: () => undefined,
  };
  return { store, committer, shard, host };
}

type Partition = Awaited<ReturnType<typeof openPartition>>;

function write({ shard }: Partition, key: string, id = key): Promise<WriteOutcome> {
  const sets = [{ key: "k", value: Buffer.from(key) }];
  const identity = { kind: "key" as const, key, fingerprint: "f", slot: 1 };
  const asked = { kind: "mutate" as const, id, sets, deletes: [], create: true };
  return new Promise((done) => shard.write(asked, { mayGrow: true, view: true, identity }, done));
}

async function filled(backend: MemoryBackend, keys: number): Promise<Partition> {
  const partition = await openPartition(backend);
  await Promise.all(Array.from({ length: keys }, (_, at) => write(partition, `key-${at}`)));
  return partition;
}

/** The store with some methods replaced. */
function storeWith(store: Store, changes: Partial<Store>): Store {
  return {
    get: (key) => store.get(key),
    scan: (range, options) => store.scan(range, options),
    commit: (writes, options) => store.commit(writes, options),
    usage: () => store.usage(),
    close: () => store.close(),
    ...changes,
  };
}

/** Runs a conversion until it is blocked, and returns the reason. */
async function obstacleOf({ shard, host }: Partition, changes: Partial<ConversionHost>) {
  const onChange = (): void => {
    if (shard.conversion?.state === ConversionState.BLOCKED) conversion.close();
  };
  const conversion = new Conversion({ ...host, ...changes, onChange }, shard);
  await conversion.run(() => shard);
  return shard.conversion?.message;
}

/** Size and digest as the receiver of a snapshot computes them. */
function receivedSum({ store, committer }: Partition) {
  const options = { store, committer, hasher: xxh3, isVoid: true, seal: undefined };
  const copy = new GroupState({ ...options, number: NUMBER + 1 });
  const [, ...items] = stateRanges(NUMBER).flatMap((range) => [...store.scan(range)]);
  for (const { key, value } of items) copy.set(withNumber(key, copy.number), value);
  return { bytes: copy.bytes, digest: copy.digest };
}

it.each([0, 1, 2])("continues after a power failure that follows %d commits", async (commits) => {
  const backend = memoryBackend();
  const before = await filled(backend, KEYS);
  const expiresAtMs = before.store.get(rememberedKey(NUMBER, "key-0"))?.expiresAtMs ?? 0;
  const { appliedIndex, nowMs } = before.shard;
  let left = commits;
  const commit: Store["commit"] = async (writes, options) => {
    if (left === 0) throw new Error("no power");
    left -= 1;
    // The first commit has reached the disk; the second may be lost.
    await before.store.commit(writes, left === commits - 1 ? {} : options);
  };
  const store = storeWith(before.store, { commit });
  const effect = commits === 2 ? /^writes stay paused: no power/ : /^no power/;
  expect(await obstacleOf(before, { store })).toMatch(effect);

  const after = await openPartition(crashed(backend, seededRng(commits)));
  const conversion = new Conversion(after.host, after.shard);
  expect(await write(after, "key-0")).toMatchObject({
    kind: "done",
    version: 1,
    repeated: true,
    object: { entries: [{ key: "k" }] },
  });
  await conversion.run(() => after.shard);
  const record = decodeStateRecord(after.store.get(shardKey(NUMBER))?.value ?? new Uint8Array());
  expect(record).toMatchObject({ applied: appliedIndex + 1, ...receivedSum(after) });
  expect(decodeSealed(record.sealed).objects).toBe(KEYS);
  expect(decodeSealed(record.sealed).timeMs).toBeGreaterThanOrEqual(nowMs);
  const source = { number: NUMBER, scan: after.store.scan.bind(after.store) };
  const keys = new Map(readSessions(source, 0).keys);
  expect(keys.size).toBe(KEYS);
  expect(keys.get("key-0")?.atMs).toBe(expiresAtMs - IDEMPOTENCY_TTL_MS);
  expect([...keys.keys()].filter((key) => after.store.get(rememberedKey(NUMBER, key)))).toEqual([]);
});

it("serves writes until the digest is computed, and reads only those in the pause", async () => {
  const partition = await filled(memoryBackend(), KEYS);
  const { shard, host } = partition;
  let readInPause = 0;
  const store = storeWith(partition.store, {
    *scan(range, options) {
      for (const item of partition.store.scan(range, options)) {
        if (shard.gate.isClosed) readInPause += 1;
        yield item;
      }
    },
  });
  const converted = new Conversion({ ...host, store }, shard).run(() => shard);
  const writes: Promise<WriteOutcome>[] = [];
  const repeats: Promise<WriteOutcome>[] = [];
  for (let turn = 0; !shard.gate.isClosed; turn += 1) {
    const old = `key-${(turn * 577) % KEYS}`;
    // Objects on both sides of the scan's position are changed repeatedly, created and deleted.
    for (const id of [old, "key-0", "key-999", `a-${turn}`, `z-${turn}`]) {
      writes.push(write(partition, `new-${writes.length}`, id));
    }
    shard.write({ kind: "delete", id: `key-1${turn}` }, { mayGrow: true, view: false }, () => {});
    repeats.push(write(partition, old));
    await nextTurn();
  }
  await converted;
  for (const outcome of await Promise.all(writes)) expect(outcome).not.toHaveProperty("repeated");
  for (const outcome of await Promise.all(repeats)) expect(outcome).toHaveProperty("repeated");
  const record = decodeStateRecord(store.get(shardKey(NUMBER))?.value ?? new Uint8Array());
  expect(record).toMatchObject(receivedSum(partition));
  expect(readInPause).toBeLessThanOrEqual(2 * writes.length);
  const keys = new Map(readSessions({ number: NUMBER, scan: store.scan.bind(store) }, 0).keys);
  expect(keys.size).toBe(KEYS + writes.length);
});

it("keeps a digest up to date with writes, and leaves only the latest to the pause", async () => {
  const partition = await filled(memoryBackend(), 3 * KEYS);
  const { shard, committer } = partition;
  await rewriteKeys({ store: partition.store, number: NUMBER, nextTurn });
  let reads = 0;
  const store = storeWith(partition.store, {
    get: (key) => {
      reads += 1;
      return partition.store.get(key);
    },
  });
  let turns = 0;
  const writeSome = (): void => {
    turns += 1;
    const sets = [{ key: "k", value: Buffer.from(`turn ${turns}`) }];
    const added = Array.from({ length: 20 }, (_, at) => `key-${at}-${turns}`);
    const how = { mayGrow: true, view: false };
    for (const id of ["key-0", "key-999", `z-${turns}`, ...added]) {
      shard.write({ kind: "mutate", id, sets, deletes: [], create: true }, how, () => {});
    }
    shard.write({ kind: "delete", id: `key-${turns * 97}` }, how, () => {});
  };
  const writeInTurn = async (): Promise<void> => {
    writeSome();
    await nextTurn();
  };
  const drain = async (): Promise<void> => {
    await committer.drain();
    writeSome();
  };
  const records = { store, number: NUMBER, nextTurn: writeInTurn };
  const digest = new LiveDigest(records, { hasher: xxh3, drain, writtenMax: 10 });
  shard.converter = { noteWrites: (writes) => digest.noteWrites(writes), findKey: () => undefined };
  await digest.scan();
  await committer.drain();
  records.nextTurn = nextTurn;
  reads = 0;
  const { bytes, digest: sum } = await digest.finish();
  expect({ bytes, digest: sum }).toEqual(receivedSum(partition));
  expect(turns).toBeGreaterThan(5);
  expect(reads).toBeLessThanOrEqual(24);
});

it("leaves a partition with more keys than Raft holds in service", async () => {
  const partition = await filled(memoryBackend(), 3);
  expect(await obstacleOf(partition, { keysMax: 2 })).toContain("3 idempotency keys");
  expect((await write(partition, "more")).kind).toBe("done");
});

it.each([
  { keys: KEYS, isAllowed: true, storesKeys: true },
  { keys: KEYS, isAllowed: false, storesKeys: false },
  { keys: 3, isAllowed: true, storesKeys: false },
])("founds a group with %j", async ({ keys, isAllowed, storesKeys }) => {
  const { store, shard, host } = await filled(memoryBackend(), keys);
  shard.callFormat.allow(isAllowed ? 2 : 1);
  await new Conversion({ ...host, keysMax: isAllowed ? 2 : KEYS }, shard).run(() => shard);
  const record = decodeStateRecord(store.get(shardKey(NUMBER))?.value ?? new Uint8Array());
  const level = GroupLog.find(store, NUMBER as GroupId)?.log.base().level;
  expect(decodeSealed(record.sealed).storesKeys).toBe(storesKeys);
  expect(level === PURGE_LEVEL).toBe(storesKeys);
});

it("leaves a partition with a damaged record in service", async () => {
  const partition = await filled(memoryBackend(), 3);
  const damaged = Buffer.from(objectKey(NUMBER, "key-2"));
  const store = storeWith(partition.store, {
    *scan(range, options) {
      for (const item of partition.store.scan(range, options)) {
        if (damaged.equals(item.key)) throw new StoreError("STORE_DAMAGED", "wrong checksum");
        yield item;
      }
    },
  });
  expect(await obstacleOf(partition, { store })).toContain("wrong checksum");
  expect((await write(partition, "more")).kind).toBe("done");
});

it.each([
  [undefined, CALL_FORMAT_LEVEL],
  ["seed", 13],
])("founds the group at the level of its stored calls (%s)", async (seed, level) => {
  const { store, shard, host } = await openPartition(memoryBackend());
  shard.callFormat.allow(3);
  const head = { id: "a", fingerprint: "f", slot: 1, fn: "pay", object: "o", ttlMs: 1, seed };
  const work = { onObject: true, request: Uint8Array.of(1) };
  const command = { kind: "accept" as const, ...head, work, depth: 0, begins: true, hold: true };
  await new Promise((done) => shard.invocations.run({ command, place: "o" }, done));
  await new Conversion(host, shard).run(() => shard);
  expect(GroupLog.find(store, NUMBER as GroupId)?.log.base().level).toBe(level);
});
