// Maps a failed function call to a status and reason.
import { fieldOf } from "#workloads/core/net/http2/index.ts";

import type { CallEnd } from "../grpc/index.ts";
import { GrpcFailure, REASON_TRAILER, receivedDetails, status, statusName } from "../grpc/index.ts";

/** Codes that a transport can produce too. All others come from the function itself. */
const TRANSPORT_CODES: ReadonlySet<number> = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
  status.CANCELLED,
  status.RESOURCE_EXHAUSTED,
  status.UNIMPLEMENTED,
]);

/**
 * The function's own reason, or else FUNCTION_UNAVAILABLE, FUNCTION_STATUS or the code's name. A
 * function is a user's code, so it can state only the details that concern its own run. A gateway
 * relays those of a member, and keeps them all.
 */
export function functionFailure(end: CallEnd, isGateway = false): GrpcFailure {
  const { code, message, trailers } = end;
  const sent = trailers === undefined ? undefined : fieldOf(trailers, REASON_TRAILER);
  const isOwn = trailers !== undefined && !TRANSPORT_CODES.has(code);
  const named = code === status.UNAVAILABLE ? "FUNCTION_UNAVAILABLE" : statusName(code);
  const reason = sent ?? (isOwn ? "FUNCTION_STATUS" : named);
  const received = receivedDetails(end, reason);
  const { needsRollout, hasOtherOwner, isStateAway, lacksPrincipal, conflict, crash } = received;
  const details = isGateway
    ? received
    : { needsRollout, hasOtherOwner, isStateAway, lacksPrincipal, conflict, crash };
  return new GrpcFailure(code, reason, message, { details });
}
