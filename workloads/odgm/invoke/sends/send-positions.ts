import { hash } from "node:crypto";

import {
  lastSendPosition,
  orderedName,
  sendQueuePrefix,
  splitStoredPrincipal,
} from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { LaterCall, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";

/** The name of a class's send, in every release. Its UUID is the idempotency key. */
const SEND_NAME = /^send ([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/;
/**
 * Positions keep up with the clock. Otherwise a new leader would reuse those of dead letters, and
 * retried letters would swap. The limit leaves half of the 48 bits free, whatever the clock says.
 */
const FLOOR = { perMs: 16, max: 2 ** 47 };

/**
 * Appends the sends of a write to their queues, by renaming them before the write is proposed.
 * Replicas of every release store such a write. Alarms and the calls that a function has named keep
 * their names, under which they can be replaced.
 */
export class SendPositions {
  /** The last assigned position. It also covers the writes that the store does not show yet. */
  #last = 0;

  /**
   * Returns the write with its sends positioned after all sends that this leader has stored or
   * proposed.
   */
  assign(write: ObjectWrite, reader: RecordReader, nowMs: number): ObjectWrite {
    if (write.kind !== "mutate" || write.terms?.later === undefined) return write;
    this.#last = Math.max(this.#last, Math.min(nowMs * FLOOR.perMs, FLOOR.max));
    const later = write.terms.later.map((call): LaterCall => {
      const key = SEND_NAME.exec(call.name)?.[1];
      const target = key === undefined ? undefined : targetOf(call, key);
      if (key === undefined || target === undefined) return call;
      const stored = lastSendPosition(reader, sendQueuePrefix(write.id, target));
      this.#last = Math.max(this.#last, stored) + 1;
      const dueMs = call.afterMs === 0 ? undefined : nowMs + call.afterMs;
      return { ...call, name: orderedName({ target, position: this.#last, dueMs }, key) };
    });
    return { ...write, terms: { ...write.terms, later } };
  }
}

/**
 * The sender does not know the id rule or the partitioning of another package's class. So names
 * that could mean one object share a queue: those that differ only in case or in the partition.
 */
function targetOf({ request }: LaterCall, key: string): string | undefined {
  if (request === undefined || !Buffer.from(request).includes(key)) return undefined;
  const target = decodeInvokeRequest(splitStoredPrincipal(request).request);
  if (!target?.id) return undefined;
  return hash("sha256", `${target.cls}/${target.id}`.toLowerCase()).slice(0, 16);
}
