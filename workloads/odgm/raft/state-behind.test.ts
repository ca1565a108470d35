// Tests that a state which is written behind reads as one that is written at once.
import { describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { afterShard, byteText, recordKey, textBytes } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Committer } from "../storage/committer.ts";
import { GroupState } from "./state.ts";

const SHARD = 1;
const KEY = recordKey(SHARD, "a", 0);
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function setUp() {
  const due = new Set<() => void>();
  const base = { monotonicMs: () => 0, soon: (run: () => void) => void setImmediate(run) };
  const never = () => () => undefined;
  const store = await memoryEngine({ ...base, nowMs: () => 0, cpuMs: () => 0, schedule: never });
  const schedule = (_ms: number, run: () => void) => {
    due.add(run);
    return () => void due.delete(run);
  };
  const commits: number[] = [];
  const observer = { committed: (writes: number) => void commits.push(writes) };
  const timers = { ...base, schedule };
  const committer = new Committer(store, { observer, log: silentLogger, timers });
  const seal = () => new Uint8Array(0);
  const open = () =>
    new GroupState({ number: SHARD, store, committer, hasher: xxh3, seal, isVoid: false });
  const state = open();
  const apply = (key: Uint8Array, value: Uint8Array | undefined): void => {
    state.begin(state.applied + 1);
    state.set(key, value);
    state.endTurn();
  };
  const wait = (): void => [...due].forEach((run) => run());
  const written = () => new Promise<void>((resolve) => committer.whenDurable(resolve));
  return { store, committer, commits, state, open, apply, wait, written };
}

describe("the state of a group", () => {
  it("gives the store the net changes of many entries, with its own record", async () => {
    const { store, commits, state, apply, wait, written } = await setUp();
    for (const value of [1, 2, 3]) apply(KEY, Uint8Array.of(value));
    await written();
    expect([commits, state.durableIndex]).toEqual([[], 0]);
    wait();
    // This entry is applied before the commit begins, and belongs to the next one.
    apply(KEY, Uint8Array.of(4));
    await written();
    expect([commits, state.durableIndex, state.record().applied]).toEqual([[2], 3, 3]);
    expect([store.get(KEY)?.value[0], state.get(KEY)?.value[0]]).toEqual([3, 4]);
  });

  it("is in the store after a drain, which backups rely on", async () => {
    const { store, committer, apply } = await setUp();
    apply(KEY, Uint8Array.of(1));
    await committer.drain();
    expect(store.get(KEY)?.value[0]).toBe(1);
  });

  it("does not hold large changes back", async () => {
    const { state, apply, written } = await setUp();
    for (const id of "abcdefghijklmnop") apply(recordKey(SHARD, id, 0), new Uint8Array(32 << 10));
    await written();
    expect(state.durableIndex).toBe(16);
  });

  it("writes nothing once it is abandoned", async () => {
    const { store, committer, state, apply } = await setUp();
    apply(KEY, Uint8Array.of(1));
    state.abandon();
    await committer.drain();
    await state.settle();
    expect([store.get(KEY), state.durableIndex]).toEqual([undefined, 0]);
  });

  it.each([1, 2, 3, 4, 5])("reads and scans as a map does (seed %i)", async (seed) => {
    const { committer, state, open, apply, wait } = await setUp();
    const rng = seededRng(seed);
    const below = (count: number): number => Math.floor(rng.next() * count);
    const anyKey = (): Uint8Array => {
      const name = String(below(120));
      return below(4) === 0
        ? recordKey(SHARD, name, 1, "k")
        : recordKey(SHARD, "", 16 + below(3), name);
    };
    const model = new Map<string, number>();
    for (let step = 0; step < 1_500; step += 1) {
      const [key, value] = [anyKey(), below(5) === 0 ? undefined : below(256)];
      apply(key, value === undefined ? undefined : Uint8Array.of(value));
      if (value === undefined) model.delete(byteText(key));
      else model.set(byteText(key), value);
      if (below(step < 1_000 ? 10 : 400) === 0) wait();
      if (below(3) === 0) await turn();
      const asked = anyKey();
      expect(state.get(asked)?.value[0]).toBe(model.get(byteText(asked)));
      if (below(10) > 0) continue;
      const start = byteText(anyKey()).slice(0, 5 + below(6));
      const end = byteText(below(4) === 0 ? afterShard(SHARD) : anyKey());
      const found = [...state.scan({ start: textBytes(start), end: textBytes(end) })]
        .map(({ key, value }) => [byteText(key), value[0]] as const)
        .filter(([text]) => text.length > 6);
      const wanted = [...model].filter(([text]) => text >= start && text < end);
      expect(found).toEqual(wanted.sort(([a], [b]) => (a < b ? -1 : 1)));
    }
    await committer.drain();
    const reopened = open();
    for (const [text, value] of model) expect(reopened.get(textBytes(text))?.value[0]).toBe(value);
    for (const text of model.keys()) reopened.set(textBytes(text), undefined);
    expect([reopened.applied, reopened.bytes, reopened.digest]).toEqual([1_500, 0, 0n]);
  });
});
