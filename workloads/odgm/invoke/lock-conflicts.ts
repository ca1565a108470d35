// Calls that would wait for each other's objects without end. A call that holds the lock of an
// object waits for another one only if that is held by a younger chain; else it is refused, and
// with it all calls up to the first of its chain, which begins anew here, as old as before.
import { backoffMs } from "#api/base/index.ts";
import {
  chainOf,
  lockNames,
  newChain,
  withChain,
  withoutLockNames,
} from "#workloads/core/grid/demand/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import { randomText } from "../base/random-text.ts";

const RANDOM_BYTES = 6;
const BACKOFF = { baseMs: 5, maxMs: 100 };

/** Whether the call failed because of its locks: nothing that it has written there counts. */
export function isLockConflict(result: Uint8Array | GrpcFailure): result is GrpcFailure {
  return result instanceof GrpcFailure && result.code === "LOCK_CONFLICT";
}

/** Refuses to let a call wait for this object. */
export function lockConflict(object: string): GrpcFailure {
  const text = `"${object}" is locked by an older call, and waiting for it could deadlock`;
  return refuse("LOCK_CONFLICT", text);
}

/** Headers with a chain: that of the call, or one that begins at this time. */
export function chained(headers: DataCall["headers"], atMs = Date.now()): DataCall["headers"] {
  if (chainOf(headers) !== undefined) return headers;
  // Names without a chain are made up: the call holds no lock.
  return withChain(withoutLockNames(headers), newChain(atMs, randomText(RANDOM_BYTES)));
}

/** Runs the call, and again after a conflict, if no call waits for it that holds a lock. */
export function runUnconflicted(
  call: DataCall,
  respond: Responder,
  run: (call: DataCall, respond: Responder) => Cancel,
): Cancel {
  const headers = chained(call.headers);
  if (lockNames(headers).length > 0) return run({ ...call, headers }, respond);
  const endsAtMs = performance.now() + call.timeoutMs;
  let cancel: Cancel;
  const attempt = (retries: number): void => {
    const timeoutMs = Math.max(1, endsAtMs - performance.now());
    cancel = run(
      { ...call, headers, timeoutMs },
      {
        ok: (responses, extras) => respond.ok(responses, extras),
        fail: (failure) => {
          const delayMs = backoffMs(BACKOFF, retries) * (0.5 + Math.random());
          if (!isLockConflict(failure) || performance.now() + delayMs >= endsAtMs) {
            respond.fail(failure);
            return;
          }
          const timer = setTimeout(() => {
            try {
              attempt(retries + 1);
            } catch (cause: unknown) {
              respond.fail(toFailure(cause));
            }
          }, delayMs);
          cancel = () => clearTimeout(timer);
        },
      },
    );
  };
  attempt(0);
  return () => cancel?.();
}
