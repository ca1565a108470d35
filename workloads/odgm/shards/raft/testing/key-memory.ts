// A worker that loads idempotency keys into a Raft machine, and posts their size in the heap.
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { parentPort } from "node:worker_threads";

import type { StoreItem, StoreRange } from "#workloads/core/grid/store/index.ts";

import { RaftMachine } from "../raft-machine.ts";
import { encodeKeyRecord, requestKey } from "../raft-records.ts";

const KEYS = 20_000;

function liveHeapBytes(): number {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  return getHeapStatistics().used_heap_size;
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

const machine = new RaftMachine();
const before = liveHeapBytes();
machine.load({ number: 0, get: () => undefined, scan }, new Uint8Array(0));
const bytesPerKey = (liveHeapBytes() - before) / KEYS;
parentPort?.postMessage({ objects: machine.objects, bytesPerKey });
