import { Counter, Gauge, type Registry } from "prom-client";

import type { CallCensus } from "../inspect/census.ts";
import type { Member } from "../member/member.ts";

const GAUGES = [
  {
    name: "odgm_calls_failing",
    help: "Stored calls and events that are still retried after five failed attempts",
    field: "failing",
  },
  { name: "odgm_calls_dead", help: "Dead letters that are kept", field: "deadLetters" },
] as const;

/** The metrics of stored calls, by class. Only leaders count, so the values of all pods add up. */
export class CallMetrics {
  readonly #registry: Registry;
  readonly #failedAttempts: Counter;

  constructor(registry: Registry) {
    this.#registry = registry;
    this.#failedAttempts = new Counter({
      name: "odgm_call_attempts_failed_total",
      help: "Failed attempts of stored calls and events",
      labelNames: ["collection"],
      registers: [registry],
    });
  }

  attemptFailed(collection: string): void {
    this.#failedAttempts.inc({ collection });
  }

  /** Adds the gauges. A scrape reads the last counts of the census, and no record. */
  observe(member: Member, census: CallCensus): void {
    for (const { name, help, field } of GAUGES) {
      new Gauge({
        name,
        help,
        labelNames: ["collection"],
        registers: [this.#registry],
        collect() {
          this.reset();
          for (const { name: collection, ownShards } of member.collections) {
            for (const shard of ownShards)
              this.inc({ collection }, census.healthOf(shard)?.[field] ?? 0);
          }
        },
      });
    }
  }
}
