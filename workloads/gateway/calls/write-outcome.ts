// Decides from a failure whether a write that was sent may have been executed.
import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";

/** Refusals that a member gives before it looks for the result of an earlier attempt. */
const BEFORE_PARTITION: ReadonlySet<string> = new Set([
  "NO_CLASS",
  "NO_PARTITION",
  "NO_FUNCTION",
  "ACCESS_DENIED",
  "UNAUTHENTICATED",
  "UNSUPPORTED",
]);

/**
 * Whether a member's failure was decided by the partition itself, which recognizes a repeated write
 * by its identity. Such a failure is also the result of any earlier attempt. A deadline error
 * already implies an unknown outcome.
 */
export function isFinalFault({ code, reason }: CallFault): boolean {
  switch (code) {
    case GrpcCode.unavailable:
    case GrpcCode.resourceExhausted:
    case GrpcCode.internal:
      return false;
    case GrpcCode.unknown:
      return reason === "CALL_INTERRUPTED";
    case GrpcCode.failedPrecondition:
      return reason === "KEY_REUSED";
    default:
      return !BEFORE_PARTITION.has(reason);
  }
}

/** Builds the OUTCOME_UNKNOWN error for a write that may have been executed. */
export function unknownOutcome({ reason, message }: CallFault): CallFault {
  const doubt = reason === "OUTCOME_UNKNOWN" ? message : `${message}: it may have been carried out`;
  const advice = "with Idempotency-Key it can be sent again safely";
  return { code: GrpcCode.unknown, reason: "OUTCOME_UNKNOWN", message: `${doubt}; ${advice}` };
}
