// The thread that makes ordinary calls, so that the room's clients cannot delay their timing. It
// answers each request with the 99th percentiles of reads and of keyed writes.
import { parentPort } from "node:worker_threads";

import { LatencyRecorder } from "#test/bench/odgm/latency.ts";
import { pathOf } from "#test/conformance/gateway/support/watch-bed.ts";

import { call } from "./our-rooms.ts";
import { pace } from "./pace.ts";

/** Reads and writes alternate, at `rate` in a second together. */
export interface Calls {
  readonly url: string;
  readonly user: string;
  readonly rate: number;
  readonly seconds: number;
}

/** The 99th percentile of each method, in milliseconds. */
export type Delays = Readonly<Record<"read" | "add", number>>;

const OBJECTS = 25;

async function measure({ url, user, rate, seconds }: Calls): Promise<Delays> {
  const latencies = { read: new LatencyRecorder(), add: new LatencyRecorder() };
  const timed = async (at: number): Promise<void> => {
    const method = at % 2 === 0 ? "read" : "add";
    const path = `${pathOf(`o${at % OBJECTS}`)}/invokes/${method}`;
    const startMs = performance.now();
    await call(url + path, { user, body: "", isKeyed: method === "add" });
    latencies[method].record(performance.now() - startMs);
  };
  const calls: Promise<void>[] = [];
  await pace(rate * seconds, rate, (at) => calls.push(timed(at)));
  await Promise.all(calls);
  return { read: latencies.read.percentile(0.99), add: latencies.add.percentile(0.99) };
}

// A failed call ends the thread, whose owner then gets the error.
parentPort?.on("message", (calls: Calls) => {
  void measure(calls).then((delays) => parentPort?.postMessage(delays));
});
