// Converts requests and answers to and from JSON, for the functions that members execute
// themselves.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { encodeExactJson } from "#api/workload/oaas/classes/exact-json.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import { refuse } from "../../base/errors.ts";

type Parse = (text: string) => unknown;

/** An answer with this value as JSON. */
export function jsonResponse(value: unknown): Uint8Array {
  const payload = utf8Encode(encodeExactJson(value));
  const headers = { "content-type": "application/json" };
  return encoded(InvocationResponseSchema, { payload, headers });
}

/** An answer that reports why the function has failed. */
export function refusalResponse(message: string): Uint8Array {
  return errorResponse(ResponseStatus.APP_ERROR, message);
}

/** An answer that reports a fault of the function or of the platform. */
export function systemErrorResponse(message: string): Uint8Array {
  return errorResponse(ResponseStatus.SYSTEM_ERROR, message);
}

function errorResponse(status: ResponseStatus, message: string): Uint8Array {
  const fields = {
    payload: utf8Encode(message),
    status,
    headers: { "content-type": "text/plain; charset=utf-8" },
  };
  return encoded(InvocationResponseSchema, fields);
}

/** Parses a payload as JSON. An empty payload is undefined. Throws INVALID_REQUEST. */
export function parsePayload(payload: Uint8Array, parse: Parse = JSON.parse): unknown {
  if (payload.byteLength === 0) return undefined;
  const value = jsonOrText(payload, parse);
  if (value.isJson) return value.value;
  throw refuse("INVALID_REQUEST", "the payload is not JSON");
}

/** Decodes a function's answer: JSON as its value, and other text as a string. */
export function resultOf(payload: Uint8Array, parse: Parse = JSON.parse): unknown {
  return payload.byteLength === 0 ? null : jsonOrText(payload, parse).value;
}

function jsonOrText(
  payload: Uint8Array,
  parse: Parse,
): { readonly isJson: boolean; readonly value: unknown } {
  const text = utf8Decode(payload);
  try {
    if (text !== undefined) return { isJson: true, value: parse(text) };
  } catch (cause: unknown) {
    if (!(cause instanceof SyntaxError)) throw cause;
  }
  return { isJson: false, value: text ?? Buffer.from(payload).toString("base64") };
}
