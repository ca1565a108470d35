// Remembers parsed schedules and their due times. With a time zone, parsing a schedule or finding
// one due time takes about a millisecond, and every pass asks the same about thousands of claims.
import { LRUCache } from "lru-cache";

import { parseSchedulePolicy, scheduleEntriesOf, type SchedulePolicy } from "./schedule-policy.ts";

/** The cache of one controller process. */
export class ScheduleCache {
  readonly #policies = new LRUCache<string, SchedulePolicy>({ max: 5_000 });
  readonly #times = new LRUCache<string, number>({ max: 50_000 });

  /** Returns what {@link parseSchedulePolicy} does. */
  policyOf(annotations: Readonly<Record<string, string>> = {}): SchedulePolicy | undefined {
    const key = JSON.stringify(scheduleEntriesOf(annotations));
    const known = this.#policies.get(key);
    if (known !== undefined) return known;
    const parsed = parseSchedulePolicy(annotations);
    if (parsed?.kind !== "valid") return parsed;
    const next = (afterMs: number): number | undefined => {
      const dueMs = this.#times.get(`${afterMs} ${key}`) ?? parsed.schedule.next(afterMs);
      this.#times.set(`${afterMs} ${key}`, dueMs);
      return dueMs;
    };
    const policy = { kind: parsed.kind, schedule: { next }, keep: parsed.keep };
    this.#policies.set(key, policy);
    return policy;
  }
}
