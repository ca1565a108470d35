// The sends and alarms whose method has failed while the dead letters were full.
//
// Such a call stays pending, but no further attempt can deliver it, because its target replays the
// error for its key. So it is shown as dead, and a retry takes it through a letter, which gives it
// a new key.
import { parseOverflowError } from "#api/workload/older-texts.ts";
import type { Invocation, InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import { letterIdOf, SEND_FUNCTION } from "#workloads/core/grid/invocations/index.ts";

import { nextKeySuffix, shortRequestOf } from "../invoke/durable/give-up.ts";

/** The target's error of such a call. A retried call keeps its error with a count of 0. */
export function overflowErrorOf({ fn, lastError }: Invocation): string | undefined {
  if (fn !== SEND_FUNCTION || lastError === undefined || lastError.count === 0) return undefined;
  return parseOverflowError(lastError.why);
}

/** The commands that retry it. Propose them in one turn, so that the next send cannot overtake. */
export function requeueCommands(
  { id, call }: { readonly id: string; readonly call: Invocation },
  why: string,
  diedAtMs: number,
): readonly InvocationCommand[] {
  const [shortRequest, requestSuffix] = [shortRequestOf(call), nextKeySuffix(call)];
  const letter = { why, diedAtMs, shortRequest, requestSuffix, forget: [] };
  return [
    { kind: "cancel", id, attempt: call.attempt, atMs: call.atMs, letter },
    { kind: "revive", id: letterIdOf(id, call.object, diedAtMs), isDurable: false },
  ];
}
