// The errors of odgm, as gRPC callers see it: one reason per cause, one status per reason
// (api/workload/reasons.ts).
import { errorMessage } from "#api/base/index.ts";
import { REASON_ROWS, type Reason } from "#api/workload/reasons.ts";
import { GrpcFailure, status, type FailureFields } from "#workloads/platform/index.ts";
import { StoreError } from "#workloads/core/grid/store/index.ts";

export type { Reason };

/**
 * Creates a failure with this reason and the corresponding gRPC status. A refusal is an expected
 * outcome, such as NO_OBJECT at each first call, so it goes without the cost of a stack.
 */
export function refuse(reason: Reason, message: string, fields?: FailureFields): GrpcFailure {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const failure = new GrpcFailure(REASON_ROWS[reason].code, reason, message, fields);
  Error.stackTraceLimit = stackTraceLimit;
  return failure;
}

/** The failure of a call whose time is up. */
export function deadlineExceeded(message: string, fields?: FailureFields): GrpcFailure {
  return new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", message, fields);
}

/**
 * Converts an error that was thrown while a call was handled to the call's failure. A bug becomes
 * INTERNAL.
 */
export function toFailure(cause: unknown): GrpcFailure {
  if (cause instanceof GrpcFailure) return cause;
  if (cause instanceof StoreError) return refuse(cause.code, cause.message, { cause });
  return new GrpcFailure(status.INTERNAL, "INTERNAL", errorMessage(cause), { cause });
}

/** Wraps a callback, so that its exception becomes the failure of its call. */
export function guarded<Args extends unknown[]>(
  run: (...args: Args) => void,
  fail: (failure: GrpcFailure) => void,
): (...args: Args) => void {
  return (...args) => {
    try {
      run(...args);
    } catch (cause: unknown) {
      fail(toFailure(cause));
    }
  };
}

/** Runs a function that reports through a callback. The promise is rejected with its failure. */
export function outcomeOf<Outcome>(
  run: (done: (outcome: Outcome | GrpcFailure) => void) => void,
): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    run((outcome) => (outcome instanceof GrpcFailure ? reject(outcome) : resolve(outcome)));
  });
}
