import { type Conflict, renderConflict } from "#workloads/core/grid/turns/index.ts";

import { GrpcFailure } from "./failure.ts";
import { status } from "./status.ts";

/** Creates the LOCK_CONFLICT from which `conflictOf` reads this conflict. */
export function lockConflict(conflict: Conflict): GrpcFailure {
  const releases = [...conflict.releases];
  const details = releases.length === 0 ? {} : { conflict: { ...conflict, releases } };
  return new GrpcFailure(status.ABORTED, "LOCK_CONFLICT", renderConflict(conflict), { details });
}
