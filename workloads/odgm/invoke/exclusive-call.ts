// An exclusive call without a key, of a function that writes directly under a logged token.
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { renderExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { Cancel } from "../base/call.ts";
import { guarded, isKeptOut, takeTurn } from "./admission.ts";
import type { CallingHost } from "./function-call.ts";
import { termsOf } from "./function-headers.ts";
import type { LocalPartition, PlacedJob } from "./plain-call.ts";
import { releaseBeforeResponse, runPlain } from "./plain-call.ts";
import { isLockConflict } from "./turns/chain.ts";
import { noTurnInTime } from "./turns/refusals.ts";
import type { Turn } from "./turns/turn.ts";
import type { Turns } from "./turns/turns.ts";

/**
 * Waits for the object's turn, then calls the function with a new fencing token. The token is
 * greater than all earlier ones, so the writes of an abandoned call that is still running somewhere
 * fail with TOKEN_STALE.
 */
export function runExclusive(
  host: CallingHost & { readonly turns: Turns },
  job: PlacedJob,
  at: LocalPartition & { readonly object: string },
  given: Responder,
): Cancel {
  const { collection, shard, object } = at;
  const { call, fn } = job;
  const endsAtMs = performance.now() + call.timeoutMs;
  let current: Turn | undefined;
  let leave: Cancel;
  let cancel: Cancel;
  const respond = releaseBeforeResponse(given, () => current?.end());
  const refuse = (failure: GrpcFailure): void => respond.fail(failure);
  const run = (turn: Turn, token: ExclusiveToken | GrpcFailure): void => {
    if (turn.isOver) return;
    if (token instanceof GrpcFailure) throw token;
    const timeoutMs = endsAtMs - performance.now();
    if (timeoutMs < 1) throw noTurnInTime(object);
    if (isKeptOut(at, turn)) {
      turn.end();
      enter();
      return;
    }
    const headers = turn.headers(
      call.headers,
      renderExclusiveToken({ ...token, cls: collection.name, object }),
    );
    const fail = (failure: GrpcFailure): void => {
      const passed = isLockConflict(failure) ? turn.giveWay(failure) : failure;
      if (passed !== undefined) refuse(passed);
    };
    const terms = termsOf(job.spec, call.headers);
    cancel = runPlain(
      host,
      { ...job, terms, call: { ...call, timeoutMs, headers } },
      { ...respond, fail },
    );
  };
  const begin = (turn: Turn): void => {
    current = turn;
    shard.issueToken(
      object,
      guarded((token) => run(turn, token), refuse),
      () => !turn.isOver,
    );
  };
  const enter = (): void => {
    const waitMs = endsAtMs - performance.now();
    leave = takeTurn(host.turns, { ...at, fn, headers: call.headers }, { begin, refuse, waitMs });
  };
  enter();
  return () => {
    leave?.();
    // A cancelled call never responds, so its turn must end here.
    cancel?.();
    current?.end();
  };
}
