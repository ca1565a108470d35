// A call that has its object to itself, and whose result is not recorded.
import type { ExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import { renderExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import type { Cancel } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { CallingHost, Job } from "./function-call.ts";
import { carriesState } from "./function-call.ts";
import { lockConflict } from "./lock-conflicts.ts";
import type { ObjectLock, ReleaseLock } from "./object-locks.ts";
import type { ObjectLocks } from "./object-locks.ts";
import { lockNameOf } from "./object-locks.ts";
import type { LocalPartition, PlacedJob } from "./plain-call.ts";
import { releaseBeforeResponse, runPlain } from "./plain-call.ts";

/**
 * Waits for the object's lock, then calls the function with a new fencing token. The token is
 * greater than all earlier ones, so the writes of an abandoned call that is still running
 * somewhere fail with TOKEN_STALE. A call of a runner does not wait for the sync of earlier
 * writes, and may release the lock before its own is synced; see runner-call.ts.
 */
export function runExclusive(
  host: CallingHost & { readonly locks: ObjectLocks },
  job: PlacedJob,
  at: LocalPartition & { readonly object: string },
  respond: Responder,
): Cancel {
  const { collection, shard, object } = at;
  const { call } = job;
  const cls = collection.name;
  const arrivedAtMs = performance.now();
  let cancel: Cancel;
  let release: ReleaseLock | undefined;
  let isCancelled = false;
  const refuseLock = (): void => respond.fail(lockConflict(object));
  const begin = (releaseLock: ReleaseLock, lock: ObjectLock): void => {
    release = releaseLock;
    const releasingResponder = releaseBeforeResponse(respond, releaseLock);
    const run = (token: ExclusiveToken | GrpcFailure, pipeline?: Job["pipeline"]): void => {
      const timeoutMs = call.timeoutMs - (performance.now() - arrivedAtMs);
      if (token instanceof GrpcFailure) {
        releasingResponder.fail(token);
        return;
      }
      if (isCancelled || timeoutMs < 1) {
        const text = "the call was cancelled while it waited for the object lock";
        releasingResponder.fail(
          new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", text),
        );
        return;
      }
      const tokenHeader = renderExclusiveToken({ ...token, cls, object });
      const headers = lock.begin({ headers: call.headers, token: tokenHeader, fn: job.fn });
      const lockedJob = { ...job, call: { ...call, timeoutMs, headers }, pipeline };
      cancel = runPlain(host, lockedJob, releasingResponder);
    };
    const unsynced = carriesState(host, job) ? shard.unsynced : undefined;
    const token = unsynced?.issueToken(object);
    if (unsynced === undefined || token === undefined) shard.issueToken(object, run);
    else run(token, { unsynced, object, releaseLock });
  };
  const taker = { headers: call.headers, refuse: refuseLock };
  const leaveQueue = host.locks.take(lockNameOf(at), begin, taker);
  if (leaveQueue === undefined) throw refuse("OVERLOADED", `too many calls wait for "${object}"`);
  return () => {
    isCancelled = true;
    leaveQueue();
    // A cancelled call never responds, so its lock must be released here.
    cancel?.();
    release?.();
  };
}
