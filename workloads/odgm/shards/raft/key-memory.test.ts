// A Raft replica keeps up to a million idempotency keys in a heap of about 256 MiB.
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import { expect, it } from "@jest/globals";

import type { StoreItem, StoreRange } from "#workloads/core/grid/store/index.ts";

import { RaftMachine } from "./raft-machine.ts";
import { encodeKeyRecord, requestKey } from "./raft-records.ts";

const KEYS = 20_000;

function liveHeapBytes(): number {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  return process.memoryUsage().heapUsed;
}

function* scan({ start, end }: StoreRange): Iterable<StoreItem> {
  const first = Buffer.from(requestKey(0, ""));
  if (first.compare(start) < 0 || first.compare(end) >= 0) return;
  for (let atMs = 0; atMs < KEYS; atMs += 1) {
    const name = String(atMs).padStart(36, "0");
    const record = { fingerprint: name.slice(4), slot: 4_000, atMs, result: Uint8Array.of(1, 2) };
    yield { key: requestKey(0, name), value: encodeKeyRecord(record), index: 0 };
  }
}

it("keeps an idempotency key in less than 256 bytes", () => {
  const machine = new RaftMachine();
  const before = liveHeapBytes();
  machine.load({ number: 0, get: () => undefined, scan }, new Uint8Array(0));
  const bytesPerKey = (liveHeapBytes() - before) / KEYS;
  expect(machine.objects).toBe(0);
  expect(bytesPerKey).toBeGreaterThan(36);
  expect(bytesPerKey).toBeLessThan(256);
});
