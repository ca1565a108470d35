// Chooses the durable calls that the queue starts next.
import type { ListedDurableCall } from "#workloads/core/grid/invocations/index.ts";

/** What limits the choice among the due calls of one partition. */
export interface DueChoice {
  /** Free places of the queue. */
  readonly places: number;
  /** Most index entries that are read. */
  readonly listedMax: number;
  /** False for a call that is running or cannot run here now. */
  readonly mayStart: (call: ListedDurableCall) => boolean;
}

/**
 * Returns the earliest calls that may start, at most one per object: a second would only hold a
 * place while it waits for the object's lock.
 */
export function chooseDueCalls(
  due: Iterable<ListedDurableCall>,
  { places, listedMax, mayStart }: DueChoice,
): readonly ListedDurableCall[] {
  const chosen = new Map<string, ListedDurableCall>();
  let listed = 0;
  for (const call of due) {
    if (chosen.size >= places || listed === listedMax) break;
    listed += 1;
    if (!chosen.has(call.object) && mayStart(call)) chosen.set(call.object, call);
  }
  return [...chosen.values()];
}
