// The answer to the caller of a durable function when the final result does not come. The leader
// always reports a failure, and the member that received the call translates it for its caller. So
// a member that does not know durable functions cannot pass an unfinished call off as a success.
import { FORMER_KEY_HEADER } from "#api/workload/oaas/calls/call-format.ts";
import { FIRST_KEY_HEADER } from "#api/workload/oaas/calls/derived-keys.ts";
import { RETRIED_BY_HEADER, stillRunningMessage } from "#api/workload/oaas/calls/durable.ts";
import { ORIGIN_HEADER, OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { GrpcFailure, status, type Responder } from "#workloads/platform/index.ts";

import type { DataCall } from "../../base/call.ts";
import { refuse } from "../../base/errors.ts";
import { stillRunningResponse } from "./results.ts";

/** The caller's headers that are kept with the call of a durable function. */
export const METHOD_HEADERS: ReadonlySet<string> = new Set([
  "traceparent",
  "tracestate",
  PRINCIPAL_HEADER,
  CALLER_HEADER,
  RETRIED_BY_HEADER,
  OWNER_HEADER,
  FORMER_KEY_HEADER,
  FIRST_KEY_HEADER,
  ORIGIN_HEADER,
]);

/** The reason of {@link stillRunning}. It passes only between members. */
const STILL_RUNNING = "STILL_RUNNING";

/** The leader's answer when a stored call outlasts the deadline of a caller. */
export function stillRunning(id: string, announcesEnd = false): GrpcFailure {
  const fields = { details: { runningInvocation: id, announcesEnd } };
  return new GrpcFailure(status.DEADLINE_EXCEEDED, STILL_RUNNING, stillRunningMessage(id), fields);
}

/** Whether the failure is that of {@link stillRunning}. */
export function isStillRunning({ code }: GrpcFailure): boolean {
  return code === STILL_RUNNING;
}

/**
 * Returns the responder for a call of a durable function, as it was received and with the id under
 * which it is stored. A gateway is told that the call is accepted, and any other caller that its
 * deadline is exceeded. An unknown outcome is retried only under a key of the caller.
 */
export function methodResponder(
  call: DataCall,
  { id, fn }: { readonly id: string; readonly fn: string },
  respond: Responder,
): Responder {
  if (call.forwarded) return respond;
  return {
    ok: (responses, extras) => respond.ok(responses, extras),
    fail: (failure) => {
      if (failure.code === STILL_RUNNING && call.isFromMember) {
        respond.ok([stillRunningResponse(id, fn, failure.details.announcesEnd)]);
      } else {
        respond.fail(failureFor(call, id, failure));
      }
    },
  };
}

function failureFor(call: DataCall, id: string, cause: GrpcFailure): GrpcFailure {
  const { code, message, details } = cause;
  if (code === STILL_RUNNING)
    return new GrpcFailure(cause.status, "DEADLINE_EXCEEDED", message, { details });
  if (code !== "OUTCOME_UNKNOWN" && code !== "LINK_LOST") return cause;
  if (call.identity === undefined) {
    const text = `${message}; repeat the call with the idempotency key "${id}"`;
    return refuse("OUTCOME_UNKNOWN", text, { cause });
  }
  // `withRetries` repeats a call after LINK_LOST. A gateway retries both reasons by itself.
  return call.isFromMember ? cause : refuse("LINK_LOST", message, { cause });
}
