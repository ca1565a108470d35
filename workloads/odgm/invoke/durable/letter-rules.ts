// Decides which ends of a stored call leave a dead letter: those that no caller learns of, and
// those that leave effects behind.
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { AttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { SUCCEEDED_CODE } from "#api/workload/oaas/calls/call-inspection.ts";
import { ALARM_OPTION } from "#api/workload/oaas/calls/write-limits.ts";
import { parseStoredError } from "#api/workload/older-texts.ts";
import { isEventPayload } from "#workloads/core/grid/events/index.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import { isFinalStatus, SEND_FUNCTION } from "#workloads/core/grid/invocations/index.ts";
import { responseStatus } from "#workloads/core/net/rest/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { failureText } from "./dead-call.ts";
import { SENT_MS } from "./result-ttl.ts";
import { storedRequestOf } from "./stored-request.ts";

const SUCCEEDED = `${SUCCEEDED_CODE}: the call has succeeded, and its changes are stored`;

/** Whether a dead letter with this reason belongs to a call that has committed. */
export function isSuccessReason(why: string): boolean {
  return parseStoredError(why).code === SUCCEEDED_CODE;
}

/** The last error of a call that cannot end, because there is no room for its dead letter. */
export function pendingReasonOf(why: string): string {
  if (!isSuccessReason(why)) return why;
  const rest = why.slice(SUCCEEDED.length);
  return `OVERLOADED: the call cannot commit while the dead letters are full${rest}`;
}

/**
 * Whether this result of a queued call makes it a dead letter. A client can read an application
 * error, but the result of a send or an alarm has no reader.
 */
export function isGivenUp(
  { fn, origin = "client" }: Invocation,
  result: Uint8Array | GrpcFailure,
): boolean {
  if (result instanceof GrpcFailure) return result.code !== "RESULT_NOT_KEPT";
  const status = responseStatus(result);
  return fn === SEND_FUNCTION || origin !== "client"
    ? status !== ResponseStatus.OKAY
    : !isFinalStatus(status);
}

/**
 * Why the final response of a durable call also makes it a dead letter; undefined if it does not.
 */
export function letterReasonOf(
  call: Invocation,
  response: Uint8Array,
  report: AttemptReport | undefined,
  hasSteps: () => boolean,
): string | undefined {
  const status = responseStatus(response);
  if (report !== undefined && report.unreached.length > 0) {
    const steps = report.unreached.map((name) => JSON.stringify(name)).join(", ");
    const end = status === ResponseStatus.OKAY ? SUCCEEDED : failureText(response);
    return `${end}; it did not reach the recorded steps ${steps}`;
  }
  if (status === ResponseStatus.OKAY) return undefined;
  // An invalid argument is refused before the steps are loaded, so no report lists the steps.
  const isLost = !hasReader(call) || (status === ResponseStatus.INVALID_REQUEST && hasSteps());
  return isLost ? failureText(response) : undefined;
}

/**
 * Whether a caller can read the call's result. A record of call format 1 has no origin, so its
 * depth, lifetime and options are used instead.
 */
function hasReader(call: Invocation): boolean {
  if (call.origin !== undefined) return call.origin === "client";
  const { payload, options } = storedRequestOf(call);
  const isEvent = (call.durable?.depth ?? 0) > 0 && isEventPayload(payload);
  return !isEvent && call.ttlMs < SENT_MS && !(ALARM_OPTION in options);
}
