import { expect, it } from "@jest/globals";

import { objectKey, recordKey, shardKey, StoreError } from "#workloads/core/grid/store/index.ts";

import { GroupState } from "./state.ts";

const SHARD = 1;
const NOTHING = (): void => undefined;
const key = (name: number): Uint8Array => Uint8Array.of(...objectKey(SHARD, "a"), name);

it("a write reads once what it replaces, and what it has set is what the next one replaces", () => {
  const reads: number[] = [];
  const state = new GroupState({
    number: SHARD,
    store: {
      get: (wanted) => {
        if (wanted.byteLength === shardKey(SHARD).byteLength) return undefined;
        reads.push(wanted.at(-1) ?? 0);
        return { value: new Uint8Array(10), index: 1 };
      },
      scan: () => [],
    },
    committer: { openBatch: 1, add: NOTHING, writeBehind: NOTHING, whenDurable: NOTHING },
    hasher: (data) => BigInt(data.byteLength),
    seal: undefined,
    isVoid: false,
  });
  state.begin(2);
  for (const name of [1, 2]) state.get(key(name));
  for (const name of [1, 2]) state.set(key(name), new Uint8Array(20));
  expect(reads).toEqual([1, 2]);
  expect(state.bytes).toBe(2 * (20 - 10));
  state.set(key(1), new Uint8Array(25));
  state.begin(3);
  state.set(key(2), undefined);
  expect(reads).toEqual([1, 2]);
  expect(state.bytes).toBe(25 - 10 - 10 - key(2).byteLength);
  const batch = Array.from({ length: 100 }, (_, at) => 3 + at);
  state.begin(4);
  for (const name of batch) state.get(key(name));
  for (const name of batch) state.set(key(name), new Uint8Array(20));
  expect(reads).toEqual([1, 2, ...batch]);
});

it("an empty range is scanned again only after a write into it", () => {
  let scans = 0;
  const state = new GroupState({
    number: SHARD,
    store: { get: () => undefined, scan: () => ((scans += 1), []) },
    committer: { openBatch: 1, add: NOTHING, writeBehind: NOTHING, whenDurable: NOTHING },
    hasher: (data) => BigInt(data.byteLength),
    seal: undefined,
    isVoid: false,
  });
  const namesIn = (start: number, end: number) =>
    Array.from(state.scan({ start: key(start), end: key(end) }), (item) => item.key.at(-1));
  state.begin(2);
  expect(namesIn(2, 4)).toEqual([]);
  for (const name of [1, 4]) state.set(key(name), new Uint8Array(1));
  expect([namesIn(2, 4), scans]).toEqual([[], 1]);
  expect([namesIn(1, 4), namesIn(2, 5)]).toEqual([[1], [4]]);
  state.set(key(2), new Uint8Array(1));
  expect(namesIn(2, 4)).toEqual([2]);
});

it("a damaged last record of a kind does not fail the reads of its other records", () => {
  const stored = { value: Uint8Array.of(7), index: 1 };
  const wanted = recordKey(SHARD, "", 16, "a");
  const state = new GroupState({
    number: SHARD,
    store: {
      get: (asked) => (asked === wanted ? stored : undefined),
      scan: () => {
        throw new StoreError("STORE_DAMAGED", "the last record");
      },
    },
    committer: { openBatch: 1, add: NOTHING, writeBehind: NOTHING, whenDurable: NOTHING },
    hasher: (data) => BigInt(data.byteLength),
    seal: undefined,
    isVoid: false,
  });
  expect(state.get(wanted)).toEqual(stored);
});
