// Functions that speak plain HTTP. Converts a call to a POST request, and the HTTP response to a
// function's answer. Characters that a header cannot hold are percent-encoded, as in a URL.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { utf8Encode } from "#api/base/index.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";

import { invocationWithNumber } from "#workloads/core/grid/store/index.ts";
import { FUNCTION_HEADER, OPTION_PREFIX, TIMEOUT_HEADER } from "./headers.ts";

/** Wire id of the class: "package.Class". */
const CLASS_HEADER = "x-oprc-class";
/** Id of the object; absent for a call of the class. */
const OBJECT_HEADER = "x-oprc-object";
const PARTITION_HEADER = "x-oprc-partition";

/** Options that map to standard HTTP headers. */
const OWN_HEADERS: ReadonlySet<string> = new Set([
  "accept",
  "content-type",
  "traceparent",
  "tracestate",
]);

/** Response headers that describe the connection or the transport of the body. */
const OF_TRANSPORT: ReadonlySet<string> = new Set([
  "connection",
  "content-encoding",
  "content-length",
  "date",
  "keep-alive",
  "server",
  "trailer",
  "transfer-encoding",
]);

/** The POST request to a function. */
export interface HttpFunctionRequest {
  readonly headers: Readonly<Record<string, string>>;
  readonly payload: Uint8Array;
}

/**
 * Builds the HTTP POST for an encoded InvokeFn or InvokeObj request. The headers in `handedOn` are
 * forwarded unchanged. Throws if the request is malformed.
 */
export function httpFunctionRequest(
  request: Uint8Array,
  handedOn: Readonly<Record<string, string>>,
  timeoutMs: number,
): HttpFunctionRequest {
  // A request without an object has the same fields, except for the object id.
  const call = fromBinary(ObjectInvocationRequestSchema, invocationWithNumber(request));
  const headers: Record<string, string> = { "content-type": "application/octet-stream" };
  for (const [name, value] of Object.entries(call.options)) {
    // Only classes read this note, and it can exceed the header limit of a server.
    if (name === TYPE_NOTE) continue;
    headers[OWN_HEADERS.has(name) ? name : OPTION_PREFIX + headerName(name)] = headerText(value);
  }
  for (const [name, value] of Object.entries(handedOn)) {
    // The principal is ASCII JSON already. Encoding a "%" in it would name another caller.
    headers[name] = name === PRINCIPAL_HEADER ? value : headerText(value);
  }
  headers[CLASS_HEADER] = headerText(call.clsId);
  headers[FUNCTION_HEADER] = headerText(call.fnId);
  headers[PARTITION_HEADER] = String(call.partitionId);
  if (call.objectId !== undefined) headers[OBJECT_HEADER] = headerText(call.objectId);
  headers[TIMEOUT_HEADER] = String(Math.max(1, Math.floor(timeoutMs)));
  return { headers, payload: call.payload };
}

/** The HTTP response of a function. */
export interface HttpFunctionResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** The body, already decompressed. */
  readonly body: Uint8Array;
}

/** Converts a function's HTTP response to an encoded oprc.InvocationResponse. */
export function httpFunctionAnswer({ status, headers, body }: HttpFunctionResponse): Uint8Array {
  const own: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined || OF_TRANSPORT.has(name)) continue;
    own[name] = typeof value === "string" ? value : value.join(", ");
  }
  const answer = create(InvocationResponseSchema, {
    status: responseStatus(status),
    payload: body,
    headers: own,
  });
  return toBinary(InvocationResponseSchema, answer);
}

/**
 * Maps an HTTP status to a response status. A 4xx is an application error of the function.
 * Redirects are not followed.
 */
function responseStatus(status: number): ResponseStatus {
  if (status >= 200 && status < 300) return ResponseStatus.OKAY;
  return status >= 400 && status < 500 ? ResponseStatus.APP_ERROR : ResponseStatus.SYSTEM_ERROR;
}

/**
 * Percent-encodes a header value. Printable ASCII is kept, except for "%" and for leading or
 * trailing spaces, which HTTP would strip.
 */
function headerText(text: string): string {
  return text.replace(/[^ -$&-~]+|^ +| +$/g, percentEncoded);
}

function headerName(text: string): string {
  return text.replace(/[^!#$&'*+\-.^_`|~0-9A-Za-z]+/g, percentEncoded);
}

function percentEncoded(text: string): string {
  let encoded = "";
  for (const byte of utf8Encode(text)) {
    encoded += `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return encoded;
}
