import { Counter, type Registry } from "prom-client";

import type { Clock, Logger } from "#api/base/index.ts";

/** An overload has ended when no call of the function was shed for this long. */
const QUIET_MS = 60_000;

/**
 * Counts the calls that have left a queue without running: their callers gave up, their time ran
 * out, or the queue was full. It logs one line per overload of a function.
 */
export class ShedCalls {
  readonly #counter: Counter;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** When each function last shed a call. */
  readonly #shedAtMs = new Map<string, number>();

  constructor(registry: Registry, clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    this.#counter = new Counter({
      name: "odgm_calls_shed_total",
      help: "Calls that waited for their object or for a pod, and were given up before they ran",
      labelNames: ["collection", "function"],
      registers: [registry],
    });
  }

  count(collection: string, fn: string, log: Logger): void {
    const labels = { collection, function: fn };
    const [name, nowMs] = [`${collection}/${fn}`, this.#clock.monotonicMs()];
    this.#counter.inc(labels);
    if (nowMs - (this.#shedAtMs.get(name) ?? -Infinity) >= QUIET_MS) {
      log.warn("a function is overloaded: calls are given up before they run", labels);
    }
    this.#shedAtMs.set(name, nowMs);
  }
}
