// Cancels a pending call. A running method keeps its object until its steps have ended and are
// recorded. Meanwhile the request is stored as the call's last error, so a new leader completes it.
import { parseAttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { parseStoredError } from "#api/workload/older-texts.ts";
import type {
  Invocation,
  InvocationCommand,
  InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import { readSteps } from "#workloads/core/grid/invocations/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { outcomeOf, refuse } from "../../base/errors.ts";
import { nodeTimers } from "../../base/timers.ts";
import type { DurableCall, DurableHost } from "./durable-call.ts";
import { giveUp } from "./give-up.ts";

/** The request is answered after this time, even if a step still runs. */
const ANSWER_MS = 2_000;

/** A pending call as its leader has read it. */
export interface CancelledCall extends Pick<
  DurableCall,
  "collection" | "shard" | "invocations" | "id"
> {
  readonly call: Invocation;
}

/** The result of a cancelled call. */
export function cancelled(): GrpcFailure {
  return refuse("CALL_CANCELLED", "the call was cancelled");
}

/** Whether the latest attempt was told to abort, and has not stored its end. */
export function isBeingCancelled({ state, attempt, lastError }: Invocation): boolean {
  return state === "running" && parseStoredError(lastError?.why ?? "").cancelledAttempt === attempt;
}

/**
 * Resolves with `done` when the cancellation is durable, and with `superseded` if the call has
 * changed since it was read. A durable call that may have had effects leaves a dead letter.
 */
export async function cancelCall(host: DurableHost, at: CancelledCall): Promise<InvocationOutcome> {
  const { id, call } = at;
  const { attempt, atMs, object } = call;
  const running = host.stages.findAttempt(at.collection.name, object, id);
  if (running?.number !== attempt || !running.isCancellable) {
    const command = { kind: "cancel" as const, id, attempt, atMs };
    if (!mayHaveEffects(at)) return await propose(at, command);
    return await outcomeOf((done) =>
      giveUp(host, { ...at, headers: {} }, { command, failure: cancelled() }, done),
    );
  }
  const noticed = propose(at, {
    kind: "drop",
    id,
    attempt,
    failure: { why: noticeOf(attempt), counts: false },
  });
  const ended = new Promise<void>((resolve) => {
    const stopTimer = nodeTimers.schedule(ANSWER_MS, resolve);
    running.cancel(() => {
      stopTimer();
      resolve();
    });
  });
  const [outcome] = await Promise.all([noticed, ended]);
  return outcome;
}

/** Stored as the last error, from which `parseStoredError` reads the attempt. */
function noticeOf(attempt: number): string {
  return `CALL_CANCELLED: the call ends when the running steps of attempt ${attempt} have ended`;
}

function mayHaveEffects({ invocations, id, call }: CancelledCall): boolean {
  if (call.durable === undefined || call.origin === undefined) return false;
  if (call.heldSince !== undefined || isBeingCancelled(call)) return true;
  return (
    parseAttemptReport(call.lastError?.report)?.hadEffects === true ||
    readSteps(invocations.reader, id).length > 0
  );
}

function propose(
  { invocations, id, call }: CancelledCall,
  command: InvocationCommand,
): Promise<InvocationOutcome> {
  return outcomeOf((done) =>
    invocations.run({ command, place: call.object === "" ? id : call.object }, done),
  );
}
