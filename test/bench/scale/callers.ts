// Steady calls through the gateway. Calls begin on a schedule, whether or not earlier ones have
// ended, and each is repeated under its idempotency key until it is answered.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { COLLECTION } from "#test/conformance/odgm/support/members.ts";

import type { Cluster } from "./cluster.ts";
import type { Faults, Ledger } from "./ledger.ts";
import { objectIdOf, type MethodName } from "./objects.ts";

const TICK_MS = 10;
/** The most calls in flight. Further calls are skipped. */
const IN_FLIGHT_MAX = 256;
/**
 * A prime step, so that consecutive calls go to objects that lie far apart and reach all of them.
 */
const STRIDE = 10_007;
/** In the mix `churn`, one in this many calls creates an object. */
const VISIT_EVERY = 4;

/** `add` increments counters, `read` only reads them, and `churn` adds objects that come and go. */
export type Mix = "add" | "read" | "churn";

/** Options of {@link Callers}. */
export interface CallersOptions {
  readonly cluster: Cluster;
  readonly ledger: Ledger;
  readonly faults: Faults;
  readonly mix: Mix;
  readonly callsPerSecond: number;
}

/** Sends the calls of one measuring period. */
export class Callers {
  /** Calls that were answered. */
  answered = 0;
  /** The longest time from the first attempt of a call to its answer. */
  longestMs = 0;
  readonly #options: CallersOptions;
  readonly #name = randomUUID();
  /** The calls that wait, by the index of their counter. */
  readonly #inFlight = new Map<number, Promise<void>>();
  readonly #running: Promise<void>;
  #isStopped = false;

  constructor(options: CallersOptions) {
    this.#options = options;
    this.#running = this.#run();
  }

  /** Resolves when this many further calls have been answered. */
  async more(calls: number): Promise<void> {
    const wanted = this.answered + calls;
    while (this.answered < wanted) await delay(TICK_MS);
  }

  /** Resolves when every call that has begun is answered. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await Promise.all(this.#inFlight.values());
  }

  async #run(): Promise<void> {
    const startedMs = performance.now();
    for (let next = 0; !this.#isStopped; await delay(TICK_MS)) {
      const due = ((performance.now() - startedMs) * this.#options.callsPerSecond) / 1000;
      for (; next < due; next += 1) this.#begin(next);
    }
  }

  #begin(sequence: number): void {
    const { ledger, cluster } = this.#options;
    const index = (sequence * STRIDE) % ledger.size;
    if (this.#inFlight.size >= IN_FLIGHT_MAX || this.#inFlight.has(index)) return;
    const startedMs = performance.now();
    const answered = (): void => {
      this.#inFlight.delete(index);
      this.answered += 1;
      this.longestMs = Math.max(this.longestMs, performance.now() - startedMs);
    };
    this.#inFlight.set(index, this.#call(index, sequence).then(answered, cluster.fail));
  }

  async #call(index: number, sequence: number): Promise<void> {
    const { ledger, faults, mix } = this.#options;
    const key = `${this.#name}-${sequence}`;
    const id = objectIdOf(ledger.objectAt(index));
    if (mix === "read") await this.#invoke(id, "read", key);
    else if (mix === "churn" && sequence % VISIT_EVERY === 0) {
      const count = await this.#invoke(`visitor-${key}`, "visit", key);
      if (count !== 1) faults.add(`repeated write: visitor-${key} counts ${count}, not 1`);
    } else {
      ledger.begin(index);
      ledger.acknowledge(index, await this.#invoke(id, "add", key), faults);
    }
  }

  async #invoke(id: string, method: MethodName, key: string): Promise<number> {
    const path = `/api/class/${COLLECTION}/objects/${id}/invokes/${method}`;
    return Number(await this.#options.cluster.gateway.request("POST", path, key));
  }
}
