// Default values of a call's options. They are prepended to the encoded request. In protobuf the
// last map entry with a key wins, so the caller's values override them and the request need not be
// decoded.
import { InvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

import { encoded } from "../protobuf/index.ts";

/**
 * Encodes default options as fields of an InvokeFn or InvokeObj request. The result is empty if
 * there are none.
 */
export function encodeDefaultArgs(args: Readonly<Record<string, string>>): Uint8Array {
  return encoded(InvocationRequestSchema, { options: args });
}

/** Prepends the result of {@link encodeDefaultArgs} to an encoded request. */
export function withDefaultArgs(args: Uint8Array, request: Uint8Array): Uint8Array {
  if (args.byteLength === 0) return request;
  const whole = new Uint8Array(args.byteLength + request.byteLength);
  whole.set(args);
  whole.set(request, args.byteLength);
  return whole;
}
