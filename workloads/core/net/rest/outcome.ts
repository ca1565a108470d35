// Attributes a failed call to the function itself or to the system. Goals count only system errors,
// and the duration of neither kind.
import { GrpcCode } from "#api/workload/reasons.ts";

import { restFromCall, restFromResponseStatus, type CallFault } from "./fault.ts";
import { responseStatus } from "./target.ts";

/** The values of the metric label `outcome`. */
export type Outcome = "ok" | "function_error" | "system_error";

/** Codes with which a function refuses a call. All others mean that it has failed. */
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

/** The outcome of a call that was answered by a fault. */
export function outcomeOfFault(fault: CallFault): Outcome {
  if (fault.reason === "FUNCTION_STATUS") {
    return REFUSALS.has(fault.code) ? "function_error" : "system_error";
  }
  return outcomeOfHttp(restFromCall(fault).status);
}

/** The outcome of an invocation that was answered by this oprc.InvocationResponse. */
export function outcomeOfResponse(response: Uint8Array): Outcome {
  const status = responseStatus(response);
  if (status === 0) return "ok";
  return status === undefined
    ? "system_error"
    : outcomeOfHttp(restFromResponseStatus(status).status);
}

/** Classifies an HTTP error status. 429 is a system error, since it means overload. */
function outcomeOfHttp(status: number): Outcome {
  return status >= 500 || status === 429 ? "system_error" : "function_error";
}
