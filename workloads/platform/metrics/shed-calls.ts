import { Counter, type Registry } from "prom-client";

import type { Clock, Logger } from "#api/base/index.ts";

/** An overload has ended when no call of the function was shed for this long. */
const QUIET_MS = 60_000;
/** Status reports an overload from this many calls on, because a few callers may be impatient. */
const REPORTED_CALLS = 10;

interface Overload {
  readonly namespace: string;
  readonly collection: string;
  readonly function: string;
  calls: number;
  endsAtMs: number;
}

/**
 * Counts the calls that have left a queue without running: their callers gave up, their time ran
 * out, or the queue was full. It logs one line per overload of a function.
 */
export class ShedCalls {
  readonly #counter: Counter;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The latest overload of each function. */
  readonly #overloads = new Map<string, Overload>();

  constructor(registry: Registry, clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    this.#counter = new Counter({
      name: "oaas_function_shed_total",
      help: "Calls that waited for their object or for a pod, and were given up before they ran",
      labelNames: ["namespace", "class", "function"],
      registers: [registry],
    });
  }

  count(namespace: string, collection: string, fn: string, log: Logger): void {
    const labels = { namespace, class: collection, function: fn };
    const [name, nowMs] = [`${namespace}/${collection}/${fn}`, this.#clock.monotonicMs()];
    this.#counter.inc(labels);
    let overload = this.#overloads.get(name);
    if (overload === undefined || overload.endsAtMs <= nowMs) {
      overload = { namespace, collection, function: fn, calls: 0, endsAtMs: 0 };
      this.#overloads.set(name, overload);
      log.warn("a function is overloaded: calls are given up before they run", labels);
    }
    overload.calls += 1;
    overload.endsAtMs = nowMs + QUIET_MS;
  }

  /** The functions that are overloaded now. */
  overloaded(): Pick<Overload, "namespace" | "collection" | "function">[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#overloads.values()]
      .filter(({ calls, endsAtMs }) => calls >= REPORTED_CALLS && endsAtMs > nowMs)
      .map(({ namespace, collection, function: fn }) => ({ namespace, collection, function: fn }));
  }
}
