// Decodes the request of a function call for the checks that gateways and members make.
import { fromBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import type { ObjectInvocationRequest } from "#api/gen/oprc-invoke_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

/**
 * The request of either invocation method, or why it is malformed. Routing skips the options, so a
 * malformed one is first noticed here.
 */
export function parseInvocation(request: Uint8Array): ObjectInvocationRequest | string {
  try {
    // A request without an object has the same fields, except for the id.
    return fromBinary(ObjectInvocationRequestSchema, request);
  } catch (cause: unknown) {
    return `the request is malformed: ${errorMessage(cause)}`;
  }
}
