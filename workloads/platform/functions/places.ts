// Chooses among the connections of one URL. Calls that share a connection share its writes, but
// only further connections reach further pods. A runner names its process in each response, so the
// oldest connection to each process takes all its calls, and the others stand by.
import { PROCESS_HEADER, REVISION_HEADER } from "#api/workload/oaas/programs/function.ts";
import { fieldOf } from "#workloads/core/net/http2/index.ts";

import type { ClientConnection } from "../grpc/index.ts";

/** A connection of the pool. */
export interface Place {
  readonly connection: ClientConnection;
  readonly retireAtMs: number;
  /** Set by `leastBusy` after the first response; empty if the server names no process. */
  process: string | undefined;
  /** Whether an older place leads to the same process. Set by `markSpares`. */
  isSpare: boolean;
}

/** A spare connection takes calls once the others have more than this many. */
const SHARED_CALLS_MAX = 128;

/** The connection that should take the next call. `places` are ordered by age, oldest first. */
export function leastBusy(places: readonly Place[]): ClientConnection | undefined {
  let best: ClientConnection | undefined;
  let least = Infinity;
  for (const place of places) {
    if (place.isSpare && least <= SHARED_CALLS_MAX) continue;
    const { connection } = place;
    if (place.process === undefined && connection.lastHead.length > 0) {
      place.process = fieldOf(connection.lastHead, PROCESS_HEADER) ?? "";
      markSpares(places);
    }
    const load = connection.inflight + (place.isSpare ? SHARED_CALLS_MAX : 0);
    if (load >= least) continue;
    best = connection;
    least = load;
  }
  return best;
}

/** The oldest connection that is not known to lead to one of these revisions. */
export function avoiding(
  places: readonly Place[],
  revisions: ReadonlySet<string>,
): ClientConnection | undefined {
  return places
    .map(({ connection }) => connection)
    .find(({ lastHead }) => !revisions.has(fieldOf(lastHead, REVISION_HEADER) ?? ""));
}

/** Must be called when places have been removed. */
export function markSpares(places: readonly Place[]): void {
  const reached = new Set<string>();
  for (const place of places) {
    const { process = "" } = place;
    place.isSpare = process !== "" && reached.has(process);
    reached.add(process);
  }
}
