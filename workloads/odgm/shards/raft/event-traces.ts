import { LRUCache } from "lru-cache";

import type { EventId, StoredEvent } from "#workloads/core/grid/events/index.ts";

/** The maximum number of pairs of log entry and object whose traces are kept, per partition. */
const ENTRIES_MAX = 2048;

/**
 * A traced write. It covers those events of its log entry and object below `count` that no earlier
 * write has fired.
 */
interface TracedWrite {
  readonly count: number;
  readonly traceparent: string;
}

/**
 * The traces of the writes that fired a Raft partition's latest events. The log has no room for a
 * trace, so only the leader that proposed a write knows it. An event that another leader delivers,
 * or that has waited behind too many others, begins a trace of its own.
 */
export class EventTraces {
  readonly #writes = new LRUCache<string, readonly TracedWrite[]>({ max: ENTRIES_MAX });

  /** Notes a write to `object` that was just applied. `next` is the id after its last event. */
  note(object: string, next: Pick<EventId, "order" | "n">, traceparent: string): void {
    const key = `${next.order} ${object}`;
    this.#writes.set(key, [...(this.#writes.get(key) ?? []), { count: next.n, traceparent }]);
  }

  /** The traceparent of the write that fired this event, if it is remembered. */
  find({ id, event }: StoredEvent): string | undefined {
    const writes = this.#writes.get(`${id.order} ${event.object ?? ""}`);
    return writes?.find(({ count }) => id.n < count)?.traceparent;
  }
}
