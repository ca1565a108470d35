// Calls that come back to an object which one of their own callers has locked.
import { EXCLUSIVE_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { isNested } from "#workloads/core/grid/turns/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../../base/call.ts";
import { refuse } from "../../base/errors.ts";
import { tokenOf } from "../../base/request-identity.ts";
import type { CallingHost } from "../function-call.ts";
import { isDurableCall } from "../call-checks.ts";
import { runPlain, type LocalPartition, type PlacedJob } from "../plain-call.ts";
import type { Turn } from "./turn.ts";
import type { Turns } from "./turns.ts";

/**
 * Returns the object's lock if the call was made, directly or indirectly, by the call that holds
 * this lock. Throws TOKEN_STALE if the call carries a fencing token for the object but does not
 * belong to the current lock holder.
 */
export function inheritedTurn(
  turns: Turns,
  call: DataCall,
  at: LocalPartition & { readonly object: string | undefined },
): Turn | undefined {
  const { collection, object = "" } = at;
  const turn = isNested(call.headers) ? turns.current(at) : undefined;
  if (turn?.isOf(call.headers) === true) return turn;
  if (tokenOf(call, collection.name, object) === undefined) return undefined;
  const text = `the call of "${object}" that this one is part of has ended`;
  throw refuse("TOKEN_STALE", `${text}, or did not forward its tracestate`);
}

/**
 * Runs a nested call on an object that one of its own callers has locked. The call shares that
 * lock and its fencing token, since waiting for the lock would deadlock. Throws CALL_CYCLE unless
 * both functions are Reentrant, or if too many calls share the lock.
 */
export function runReentrant(
  host: CallingHost,
  job: PlacedJob & { readonly call: DataCall },
  turn: Turn,
  done: (result: Uint8Array | GrpcFailure) => void,
): Cancel {
  const { call, fn, at } = job;
  const text = `"${at.object ?? ""}" is in a call that waits for this one`;
  if (turn.isFull) throw refuse("CALL_CYCLE", `${text}, and for too many others`);
  const token = fn.concurrency === "Reentrant" ? turn.token : undefined;
  if (token === undefined) {
    throw refuse(
      "CALL_CYCLE",
      `${text}: set concurrency Reentrant on both functions to allow this`,
    );
  }
  if (fn.durable) throw refuse("CALL_CYCLE", `${text}: a durable function cannot share a lock`);
  if (isDurableCall(call, fn, at.collection)) {
    throw refuse("UNSUPPORTED", `${text}, and is recorded with it: omit the idempotency key`);
  }
  const releaseLock = turn.enter();
  const headers = { ...call.headers, [EXCLUSIVE_HEADER]: token };
  const cancel = runPlain(host, { ...job, call: { ...call, headers } }, (result) => {
    releaseLock();
    done(result);
  });
  return () => {
    cancel();
    releaseLock();
  };
}
