// Whose failure a call is: the function's own answer, or trouble on the way. Goals count only the
// latter, and the time of neither.
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import {
  GrpcCode,
  responseStatus,
  restFromCall,
  restFromResponseStatus,
} from "#workloads/core/net/rest/index.ts";

/** How a call has ended, as the label `outcome` says it. */
export type Outcome = "ok" | "function_error" | "system_error";

/** Codes with which a function refuses a call. The others tell that it has broken down. */
const REFUSALS: ReadonlySet<number> = new Set([
  GrpcCode.invalidArgument,
  GrpcCode.notFound,
  GrpcCode.alreadyExists,
  GrpcCode.permissionDenied,
  GrpcCode.failedPrecondition,
  GrpcCode.aborted,
  GrpcCode.outOfRange,
  GrpcCode.unauthenticated,
]);

/** Of a call that was answered by a fault. */
export function outcomeOfFault(fault: CallFault): Outcome {
  if (fault.reason === "FUNCTION_STATUS") {
    return REFUSALS.has(fault.code) ? "function_error" : "system_error";
  }
  return outcomeOfHttp(restFromCall(fault).status);
}

/** Of an invocation that was answered by this oprc.InvocationResponse. */
export function outcomeOfResponse(response: Uint8Array): Outcome {
  const status = responseStatus(response);
  if (status === 0) return "ok";
  return status === undefined
    ? "system_error"
    : outcomeOfHttp(restFromResponseStatus(status).status);
}

/** 429 says that we are overloaded. */
function outcomeOfHttp(status: number): Outcome {
  return status >= 500 || status === 429 ? "system_error" : "function_error";
}
