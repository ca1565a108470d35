// Tells the answer of a member from that of a function.
import type { InvocationResponse } from "#api/gen/oprc-invoke_pb.ts";
import { INVOCATION_STATE_HEADER } from "#workloads/core/net/rest/index.ts";

/**
 * Whether a member has answered in place of the function: to an asynchronous call, to a workflow
 * that has suspended, or to a durable call that has not ended by the caller's deadline.
 */
export function isAcceptance({ headers, payload, invocationId }: InvocationResponse): boolean {
  return INVOCATION_STATE_HEADER in headers && payload === undefined && invocationId !== "";
}
