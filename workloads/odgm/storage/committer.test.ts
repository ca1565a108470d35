// Tests group commit against a store whose commits become durable when the test releases them.
import { describe, expect, it } from "@jest/globals";

import { joined } from "#api/base/index.ts";
import type { Store, StoreValue, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { BasicShard } from "../shards/basic/basic-shard.ts";
import type { ObjectLease } from "../shards/invocations.ts";
import { Committer } from "./committer.ts";

/** Commits wait for {@link ManualStore.release}. */
class ManualStore implements Store {
  readonly commits: (readonly StoreWrite[])[] = [];
  readonly #values = new Map<string, StoreValue & { key: Uint8Array }>();
  #release: (() => void) | undefined;

  get(key: Uint8Array): StoreValue | undefined {
    return this.#values.get(hex(key));
  }

  *scan(range: { readonly start: Uint8Array; readonly end: Uint8Array }) {
    const [start, end] = [hex(range.start), hex(range.end)];
    for (const name of [...this.#values.keys()].sort()) {
      const item = this.#values.get(name);
      if (item !== undefined && name >= start && name < end) yield item;
    }
  }

  async commit(writes: readonly StoreWrite[]): Promise<void> {
    this.commits.push(writes);
    await new Promise<void>((resolve) => {
      this.#release = resolve;
    });
    for (const { key, value, index } of writes) {
      if (value === undefined) this.#values.delete(hex(key));
      else this.#values.set(hex(key), { key, value: joined(value), index });
    }
  }

  /** Makes the commit in flight durable. */
  async release(): Promise<void> {
    this.#release?.();
    await new Promise((resolve) => setImmediate(resolve));
  }

  usage() {
    return { liveBytes: 0, fileBytes: 0 };
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const value = new Uint8Array([0x0a, 1, 0x31]);

function makeCommitter() {
  const store = new ManualStore();
  const observer = { committed: () => undefined };
  return { store, committer: new Committer(store, { observer, log: silentLogger }) };
}

function make({ store, committer } = makeCommitter()) {
  const shard = new BasicShard({
    partition: 0,
    number: 0,
    incarnation: "i",
    store,
    committer,
  });
  const done: string[] = [];
  const set = (id: string, expectedVersion?: number): void => {
    const guard = expectedVersion === undefined ? {} : { expectedVersion };
    shard.write(
      { kind: "mutate", id, sets: [{ key: "k", value }], deletes: [], create: true, ...guard },
      { mayGrow: true, view: false },
      (outcome) => done.push(`${id}:${outcome.kind === "done" ? outcome.version : outcome.kind}`),
    );
  };
  return { store, shard, done, set };
}

/** A shard whose delays end when the test says so. */
function makeDelaying() {
  const store = new ManualStore();
  const delays = new Set<() => void>();
  const timers = {
    monotonicMs: () => 0,
    soon: (run: () => void) => void setImmediate(run),
    schedule: (_ms: number, run: () => void) => {
      delays.add(run);
      return () => void delays.delete(run);
    },
  };
  const observer = { committed: () => undefined };
  const committer = new Committer(store, { observer, log: silentLogger, timers });
  const { shard, done, set } = make({ store, committer });
  /** A call of "a" ends, and the next one begins unless it was the last. */
  const endCall = async ({ isLast = false, isPatient = true } = {}): Promise<void> => {
    committer.add(shard, []);
    committer.whenDurable(() => done.push("call"), isPatient);
    if (!isLast) committer.expectWrite();
    await turn();
  };
  return { store, shard, delays, done, set, endCall };
}

describe("a batch of pipelined calls", () => {
  it("waits for the last call, and answers none before it is durable", async () => {
    const { store, delays, done, endCall } = makeDelaying();
    await endCall();
    await endCall();
    expect([store.commits.length, delays.size]).toEqual([0, 1]);
    await endCall({ isLast: true });
    expect([store.commits.length, delays.size, done]).toEqual([1, 0, []]);
    await store.release();
    expect(done).toEqual(["call", "call", "call"]);
  });

  it("waits for a method that has begun under a lease, until that asks for the sync", async () => {
    const { store, shard } = makeDelaying();
    const { invocations } = shard;
    shard.callFormat.allow(2);
    const withLease = (run: (lease: ObjectLease) => void): void =>
      invocations.lease("a", (lease) => {
        if (!("token" in lease)) throw lease;
        run(lease);
      });
    const finish = ({ token }: ObjectLease): void => {
      const write = {
        kind: "mutate" as const,
        id: "a",
        sets: [{ key: "k", value }],
        deletes: [],
        create: true,
      };
      const effects = { token, depth: 0, writes: [write] };
      invocations.run({ command: { kind: "finish" }, place: "a", effects }, () => undefined);
    };
    // The first commit stores the term, and the second the first call.
    withLease(finish);
    await turn();
    await store.release();
    await turn();
    withLease(finish);
    const third = await new Promise(withLease);
    await store.release();
    expect(store.commits).toHaveLength(2);
    third.confirm(() => undefined);
    await turn();
    expect(store.commits).toHaveLength(3);
  });

  it("is committed when its delay ends, even if calls go on", async () => {
    const { store, delays, endCall } = makeDelaying();
    await endCall();
    for (const run of delays) run();
    await endCall();
    expect(store.commits).toHaveLength(1);
    await endCall();
    await store.release();
    expect([store.commits.length, delays.size]).toEqual([1, 1]);
  });

  it("does not wait after a call that is not patient", async () => {
    const { store, endCall } = makeDelaying();
    await endCall({ isPatient: false });
    expect(store.commits).toHaveLength(1);
  });

  it("does not delay another write", async () => {
    const { store, set, endCall } = makeDelaying();
    await endCall();
    set("b");
    await endCall();
    expect(store.commits).toHaveLength(1);
  });

  it("does not delay a runner that waits for the sync with a version mismatch", async () => {
    const { store, set, endCall } = makeDelaying();
    await endCall();
    set("a", 99);
    await turn();
    expect(store.commits).toHaveLength(1);
  });
});

describe("group commit", () => {
  it("takes all writes of a turn in one commit and answers none before it is durable", async () => {
    const { store, shard, done, set } = make();
    for (const id of ["a", "b", "a"]) set(id);
    await turn();
    expect(store.commits).toHaveLength(1);
    // Two objects and the shard's counters; the second write of "a" replaced the first.
    expect(store.commits[0]).toHaveLength(3);
    expect(done).toEqual([]);
    expect([shard.get("a"), shard.objects]).toEqual([undefined, 0]);
    await store.release();
    expect(done).toEqual(["a:1", "b:1", "a:2"]);
    expect([shard.get("a")?.version, shard.objects, shard.appliedIndex]).toEqual([2, 2, 3]);
  });

  it("batches the writes that arrive during a commit", async () => {
    const { store, done, set } = make();
    set("a");
    await turn();
    for (const id of ["b", "c"]) set(id);
    await turn();
    expect(store.commits).toHaveLength(1);
    await store.release();
    expect(done).toEqual(["a:1"]);
    expect(store.commits).toHaveLength(2);
    await store.release();
    expect(done).toEqual(["a:1", "b:1", "c:1"]);
  });

  it("has one commit on its way, also where a member adds to the next as one ends", async () => {
    const { store, committer } = makeCommitter();
    let left = 1;
    const member = {
      sealBatch: () => [],
      batchDurable: () => {
        if (left > 0) committer.add(member, []);
        left -= 1;
      },
    };
    committer.add(member, []);
    await turn();
    await store.release();
    await turn();
    expect(store.commits).toHaveLength(2);
    const told: string[] = [];
    committer.whenDurable(() => told.push("durable"));
    expect(told).toEqual([]);
    await store.release();
    expect(told).toEqual(["durable"]);
  });

  it("checks versions against what is not yet durable, and holds back the answer", async () => {
    const { store, done, set } = make();
    set("a", 0);
    set("a", 0);
    set("a", 1);
    await turn();
    expect(done).toEqual([]);
    await store.release();
    expect(done).toEqual(["a:1", "a:version-mismatch", "a:2"]);
  });

  it("answers a write that changes nothing at once if nothing is on its way", () => {
    const { shard, store, done } = make();
    shard.write({ kind: "delete", id: "none" }, { mayGrow: true, view: false }, (outcome) =>
      done.push(outcome.kind),
    );
    expect(done).toEqual(["done"]);
    expect(store.commits).toHaveLength(0);
  });

  it("deletes entries that are not yet durable with their object", async () => {
    const { shard, store, set } = make();
    const large = new Uint8Array([0x0a, 0x80, 0x1f, ...new Uint8Array(3968)]);
    const sets = ["x", "y"].map((key) => ({ key, value: large }));
    const ignore = (): void => undefined;
    const how = { mayGrow: true, view: false };
    shard.write({ kind: "mutate", id: "a", sets, deletes: [], create: true }, how, ignore);
    await turn();
    shard.write({ kind: "delete", id: "a" }, how, ignore);
    set("a");
    await store.release();
    await store.release();
    expect(shard.get("a")?.entries).toEqual([{ key: "k", value }]);
    const left = [...store.scan({ start: new Uint8Array(0), end: new Uint8Array([255]) })];
    expect(left).toHaveLength(2);
    expect(shard.objects).toBe(1);
  });
});

it("tells the store that a commit is alone only after a row of single callers", async () => {
  const { store, committer } = makeCommitter();
  let isAlone: boolean | undefined;
  store.commit = (_, options?: { readonly isAlone?: boolean }) => {
    isAlone = options?.isAlone;
    return Promise.resolve();
  };
  const member = { sealBatch: () => [], batchDurable: () => undefined };
  const after = async (batches: number, callers: number, isIdleDuringSync = true) => {
    for (let batch = 0; batch < batches; batch += 1) {
      committer.add({ ...member, isIdleDuringSync }, []);
      await Promise.all(Array.from({ length: callers }, () => committer.drain()));
    }
    return isAlone;
  };
  const seen = [
    await after(20, 1),
    await after(1, 2),
    await after(1, 1),
    await after(20, 1, false),
  ];
  expect(seen).toEqual([true, false, false, false]);
});
