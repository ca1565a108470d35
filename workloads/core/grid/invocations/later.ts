// Calls that a write queues for later, in the same record as what it changes: to another object, or
// to its own when a time has come. Each has a name in its object; a new one takes the place of that
// with the same name.
import { escapeId } from "#api/workload/object-ids.ts";
import type { RecordWriter } from "#workloads/core/grid/moves/index.ts";
import type { LaterCall } from "#workloads/core/grid/store/index.ts";

import { deleteQueued, putQueued } from "./state-machine.ts";

/** Name of the function that hands such a call to its target; no binding can have it. */
export const SEND_FUNCTION = "~send";
/** Its result is never read. */
const RESULT_MS = 1;

/** Queues the calls of a write to this object, or takes them back. */
export function queueLater(
  calls: readonly LaterCall[],
  of: { readonly object: string; readonly slot: number },
  writer: RecordWriter,
  nowMs: number,
): void {
  for (const { name, afterMs, request } of calls) {
    // Neither an idempotency key nor an escaped id contains a space.
    const id = `later ${escapeId(of.object)} ${name}`;
    deleteQueued(id, writer);
    if (request === undefined) continue;
    const head = { ...of, fingerprint: "", fn: SEND_FUNCTION, ttlMs: RESULT_MS };
    putQueued(id, { ...head, work: { onObject: true, request } }, writer, nowMs + afterMs);
  }
}
