// Reads the request of a stored call, which may be malformed.
import { create, fromBinary } from "@bufbuild/protobuf";

import type { ObjectInvocationRequest } from "#api/gen/oprc-invoke_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { queuedRequestOf, type Invocation } from "#workloads/core/grid/invocations/index.ts";

/** Decodes the request of a stored call, for display. The request of a send names the target. */
export function storedRequestOf(call: Invocation): ObjectInvocationRequest {
  return decodedRequestOf(queuedRequestOf(call)?.request ?? new Uint8Array(0));
}

/** The request in these bytes, or an empty one if they are malformed. */
export function decodedRequestOf(bytes: Uint8Array): ObjectInvocationRequest {
  try {
    return fromBinary(ObjectInvocationRequestSchema, bytes);
  } catch {
    // A function can queue any bytes. The attempt reports a malformed request, and the call must
    // still be listed.
    return create(ObjectInvocationRequestSchema);
  }
}
