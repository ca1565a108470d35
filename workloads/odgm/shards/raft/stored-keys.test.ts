// Idempotency keys that are read from the store, beside those that the session table holds.
import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { joined } from "#api/base/index.ts";
import { DEFAULT_SESSION_SETTINGS } from "#workloads/core/grid/raft/index.ts";
import type { StoreRange } from "#workloads/core/grid/store/index.ts";

import { MemoryState } from "../../raft/testing/memory-state.ts";
import { EMPTY_BATCH, PURGE_STEP_RECORDS } from "../purge.ts";
import type { PartitionCommand } from "./raft-commands.ts";
import { decodeOutcome, encodeCommand, encodeOutcome } from "./raft-commands.ts";
import { RaftMachine } from "./raft-machine.ts";
import { encodeKeyRecord, keysAfter, requestKey } from "./raft-records.ts";

const TTL_MS = 1_000;
const SETTINGS = { ...DEFAULT_SESSION_SETTINGS, keyTtlMs: TTL_MS };
const SPANS = [{ first: 0, last: 4095 }];

class Replica {
  readonly state = new MemoryState(5);
  machine: RaftMachine;
  nowMs = 0;
  #index = 0;

  constructor(settings = SETTINGS) {
    this.machine = new RaftMachine(settings);
  }

  do(command: PartitionCommand): Uint8Array {
    this.#index += 1;
    const data = joined(encodeCommand(command));
    const entry = { index: this.#index, term: 1, position: 0, timeMs: this.nowMs, data };
    return this.machine.apply(entry, this.state);
  }

  write(key: string, fingerprint = "f") {
    const write = { kind: "mutate", id: "a", sets: [], deletes: [], create: true } as const;
    const sets = [{ key: "n", value: Uint8Array.of(1) }];
    const identity = { kind: "key", key, fingerprint, slot: 1 } as const;
    const command = { write: { ...write, sets }, identity, token: undefined };
    return decodeOutcome(this.do({ kind: "write", ...command }));
  }

  /** Receives slots with a key whose write has made this version. */
  receive(name: string, atMs: number, version: number): void {
    const result = encodeOutcome({ kind: "done", version, repeated: false });
    const value = encodeKeyRecord({ fingerprint: "f", slot: 1, atMs, result });
    const changes = [{ kind: "put" as const, key: requestKey(0, name).slice(4), value }];
    const move = { id: this.#index + 1, chain: 1 };
    const part = { ...move, from: 0, spans: SPANS, part: 1, changes };
    this.do({ kind: "move", command: { kind: "take", ...part } });
    this.do({ kind: "move", command: { kind: "arrive", ...move, parts: 1, term: 0 } });
  }

  /** Returns the number of records that the start has scanned. */
  restart(): number {
    const { state } = this;
    const sealed = this.machine.seal();
    let scanned = 0;
    function* scan(range: StoreRange) {
      for (const item of state.scan(range)) {
        scanned += 1;
        yield item;
      }
    }
    this.machine = new RaftMachine(SETTINGS);
    this.machine.load({ number: state.number, get: (key) => state.get(key), scan }, sealed);
    return scanned;
  }

  get keys(): readonly string[] {
    return keysAfter(this.state, undefined, Infinity).map(({ name }) => name);
  }
}

function storing(settings = SETTINGS): Replica {
  const replica = new Replica(settings);
  replica.do({ kind: "store-keys" });
  return replica;
}

it("stored keys give the answers of keys in memory, through restarts and purges", async () => {
  const step = fc.record({
    afterMs: fc.constantFrom(0, 1, 499, 500),
    key: fc.constantFrom("k1", "k2", "k3"),
    fingerprint: fc.constantFrom("f", "f", "g"),
    before: fc.constantFrom("nothing", "switch", "restart", "purge"),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 40 }), (steps) => {
      const [loading, other] = [new Replica(), new Replica()];
      for (const { afterMs, key, fingerprint, before } of steps) {
        loading.nowMs = other.nowMs += afterMs;
        if (before === "switch") other.do({ kind: "store-keys" });
        if (before === "restart") other.restart();
        const batch = { ...EMPTY_BATCH, keys: other.keys };
        if (before === "purge") other.do({ kind: "purge", batch });
        expect(other.write(key, fingerprint)).toEqual(loading.write(key, fingerprint));
      }
    }),
  );
});

it("stored keys are neither limited nor loaded", () => {
  const replica = new Replica({ ...SETTINGS, keysMax: 2 });
  const before = ["a", "b", "c"].map((key) => replica.write(key).kind);
  expect(before).toEqual(["done", "done", "window-full"]);
  replica.do({ kind: "store-keys" });
  expect(["c", "d", "e"].map((key) => replica.write(key).kind)).toEqual(["done", "done", "done"]);
  expect(replica.machine.loadedKeys).toBe(0);
  expect(replica.restart()).toBe(0);
  expect(replica.write("a")).toEqual({ kind: "done", version: 1, repeated: true });
});

it("expired keys are removed by the purge in bounded batches, not by a write", () => {
  const replica = storing();
  for (let at = 0; at <= PURGE_STEP_RECORDS; at += 1) replica.write(`old${at}`);
  replica.nowMs = TTL_MS;
  replica.write("young");
  expect(replica.keys).toHaveLength(PURGE_STEP_RECORDS + 2);
  const batches = [...(replica.machine.storedKeys?.batches(replica.state) ?? [])];
  expect(batches.map(({ keys }) => keys.length)).toEqual([PURGE_STEP_RECORDS, 1]);
  replica.write("old0");
  for (const batch of batches) replica.do({ kind: "purge", batch });
  expect(replica.keys).toEqual(["old0", "young"]);
});

it("a key that arrives with its slot replaces only an expired one", () => {
  const replica = storing();
  replica.receive("k", 0, 7);
  replica.receive("k", TTL_MS - 1, 8);
  expect(replica.write("k")).toEqual({ kind: "done", version: 7, repeated: true });
  replica.receive("k", TTL_MS, 9);
  expect(replica.write("k")).toEqual({ kind: "done", version: 9, repeated: true });
  expect(replica.machine.loadedKeys).toBe(0);
});
