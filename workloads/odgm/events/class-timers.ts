import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { timerDue } from "#api/oaas/v1alpha1/index.ts";
import { eventTarget, readTimers, type OutboxCommand } from "#workloads/core/grid/events/index.ts";
import { AHEAD_MS_MAX } from "#workloads/core/grid/invocations/index.ts";

import type { ClassEvents } from "../shards/class-events.ts";
import type { ShardEvents } from "../shards/shard-events.ts";

/**
 * The timers of one class. The replica that delivers the events of the first partition checks
 * whether a timer is due, and stores its event in the outbox together with the time. Each due time
 * therefore causes one call, even if a member dies. All times that no replica saw are caught up by
 * a single call.
 */
export class ClassTimers {
  readonly #events: ShardEvents;
  #looked: CollectionSpec | undefined;
  #running = 0;

  constructor(events: ShardEvents) {
    this.#events = events;
  }

  /** Fires the timers that are due. */
  poll(spec: CollectionSpec, { timers }: Pick<ClassEvents, "timers">, nowMs: number): void {
    if (this.#running > 0 || (timers.length === 0 && this.#looked === spec)) return;
    this.#looked = spec;
    const known = new Map(readTimers(this.#events.reader));
    for (const timer of timers) {
      const { name } = timer;
      const last = known.get(name);
      // A future time, which a wrong clock has stored, is deleted below, and the timer restarts.
      if (last !== undefined && last > nowMs + AHEAD_MS_MAX) continue;
      known.delete(name);
      const dueMs = last === undefined ? nowMs : timerDue(timer, last, nowMs);
      if (dueMs === undefined) continue;
      // A timer without a stored time does not fire, and only starts counting.
      const target = last === undefined ? undefined : eventTarget(spec.collection, timer.target);
      this.#run({ kind: "timer", name, dueMs, target });
    }
    for (const name of known.keys()) this.#run({ kind: "no-timer", name });
  }

  /** Runs a command. A timer whose command fails is due again at the next poll. */
  #run(command: OutboxCommand): void {
    this.#running += 1;
    this.#events.run(command, () => {
      this.#running -= 1;
    });
  }
}
