// Writes of 4 KiB at uniformly random places of the whole volume, without flushes.
import { setTimeout as delay } from "node:timers/promises";

import { inParallel } from "./in-parallel.ts";
import type { WriteBlock } from "./ledger.ts";
import type { Subject } from "./subject.ts";

/** The rate of the load that runs beside a recovery. */
export const STEADY_WRITES_PER_SECOND = 550;
/** Enough to keep that rate at a latency of 200 ms. */
const STEADY_DEPTH = 128;

/** Writes as fast as `depth` allows until either limit is reached. Returns writes per second. */
export async function burst(
  subject: Subject,
  write: WriteBlock,
  limits: { readonly depth: number; readonly count: number; readonly forMs: number },
): Promise<number> {
  const startedAtMs = performance.now();
  let count = 0;
  await inParallel(limits.depth, async () => {
    while (count < limits.count && performance.now() - startedAtMs < limits.forMs) {
      count += 1;
      await subject.writeAtRandom(write);
    }
  });
  return (count * 1000) / (performance.now() - startedAtMs);
}

/**
 * A load that writes on a fixed schedule. Writes that a stall has delayed are made up afterwards.
 */
export class SteadyLoad {
  acknowledged = 0;
  longestWriteMs = 0;
  #isStopped = false;
  readonly #running: Promise<void>;

  constructor(subject: Subject, write: WriteBlock) {
    let dueAtMs = performance.now();
    this.#running = inParallel(STEADY_DEPTH, async () => {
      while (!this.#isStopped) {
        dueAtMs += 1000 / STEADY_WRITES_PER_SECOND;
        await delay(Math.max(0, dueAtMs - performance.now()));
        const startedAtMs = performance.now();
        await subject.writeAtRandom(write);
        this.longestWriteMs = Math.max(this.longestWriteMs, performance.now() - startedAtMs);
        this.acknowledged += 1;
      }
    });
    // `stop` reports the failure.
    this.#running.catch(() => undefined);
  }

  /** Waits for the writes in flight. Rejects if any write has failed. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }
}
