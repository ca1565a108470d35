// Preloaded into each program under test. It measures the delay of the event loop and the heap, and
// reports them to the benchmark (probes.ts) over loopback, one JSON line at a time. Any data from
// the benchmark asks for a report after a full garbage collection.
import { connect } from "node:net";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";

import type { ProbeReport } from "./probes.ts";

const TICK_MS = 10;
const TICKS_PER_REPORT = 25;

function probe(): void {
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("gc") as () => void;
  const socket = connect(Number(process.env["BENCH_PROBE_PORT"]), "127.0.0.1").unref();
  let [ticks, turnMs] = [0, 0];
  /**
   * The time of the last tick. Also set after a requested collection, so that it counts as no
   * delay.
   */
  let tickedMs: number | undefined;
  const tick = (): void => {
    const nowMs = performance.now();
    turnMs = Math.max(turnMs, nowMs - (tickedMs ?? nowMs) - TICK_MS);
    tickedMs = nowMs;
  };
  const report = (isCollected: boolean): void => {
    const heapBytes = getHeapStatistics().used_heap_size;
    const line: ProbeReport = {
      pid: process.pid,
      parent: process.ppid,
      turnMs,
      heapBytes,
      isCollected,
    };
    socket.write(`${JSON.stringify(line)}\n`);
    turnMs = 0;
  };
  setInterval(() => {
    tick();
    ticks += 1;
    if (ticks % TICKS_PER_REPORT === 0) report(false);
  }, TICK_MS).unref();
  socket.on("data", () => {
    tick();
    report(false);
    collectGarbage();
    tickedMs = performance.now();
    report(true);
  });
  // If the benchmark was killed, no other process would end this one.
  socket.on("close", () => process.exit(1));
}

if (isMainThread) probe();
