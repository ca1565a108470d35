// Stores a seal (../seal.ts). A durable call that has given way for its caller is stored already,
// so its seal ends it as a cancellation does.
import type { Invocation, InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import { readSteps } from "#workloads/core/grid/invocations/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { propose, type DurableHost, type NewDurableCall } from "./durable-call.ts";
import { headOf } from "./first-commands.ts";
import { giveUp } from "./give-up.ts";

/** A key to seal, with its record if it has one. */
interface Sealing {
  readonly call: NewDurableCall;
  readonly stored: Invocation | undefined;
  readonly refusal: GrpcFailure;
}

/**
 * Whether the key may be sealed: it is unused, or belongs to a durable call that has recorded no
 * step.
 */
export function maySeal(
  { invocations, id }: NewDurableCall,
  stored: Invocation | undefined,
): boolean {
  if (stored?.work === undefined) return true;
  return stored.durable !== undefined && readSteps(invocations.reader, id).length === 0;
}

/**
 * Proposes the seal. Unless its only attempt has given way, a stored call leaves a dead letter: an
 * attempt that has failed or crashed may have had effects that no step records.
 */
export function proposeSeal(
  host: DurableHost,
  { call, stored, refusal }: Sealing,
  done: (outcome: InvocationOutcome | GrpcFailure) => void,
): void {
  const { status: code, code: reason, message } = refusal;
  const result = { kind: "failed" as const, code, reason, message };
  if (stored?.work === undefined) {
    propose(call, { command: { ...headOf(call), kind: "seal", result } }, done);
    return;
  }
  const { attempt, atMs, state, lastError } = stored;
  const command = { kind: "cancel" as const, id: call.id, attempt, atMs, refusal: result };
  if (attempt <= 1 && state === "queued" && lastError === undefined)
    propose(call, { command }, done);
  else giveUp(host, call, { command, failure: refusal }, done);
}
