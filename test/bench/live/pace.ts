// An open loop: the load does not wait for the server, so a stall shows in the latencies.
import { setTimeout as delay } from "node:timers/promises";

/** Calls `act` with the numbers from 0 to below `count`, evenly at `rate` in a second. */
export async function pace(count: number, rate: number, act: (at: number) => void): Promise<void> {
  const startMs = performance.now();
  for (let at = 0; at < count; at += 1) {
    const earlyMs = startMs + (at * 1000) / rate - performance.now();
    if (earlyMs > 0) await delay(earlyMs);
    act(at);
  }
}
