// Parses the frames of a client, and encodes the frames that carry a response's body.
import type { ClientFrame, OpenFrame } from "#api/workload/oaas/calls/socket.ts";
import { CHANNEL_NUMBER_BYTES } from "#api/workload/oaas/calls/socket.ts";
import { restFault, TIMEOUT_HEADER, type RestFault } from "#workloads/core/net/rest/index.ts";

import { HEAD_BYTES_MAX } from "../serve/http1-server.ts";

/** A page writes its own frames, so they may not name its origin, its address or a class. */
const HEADERS: readonly string[] = [
  "accept",
  "authorization",
  "content-type",
  "idempotency-key",
  "last-event-id",
  "traceparent",
  "tracestate",
  TIMEOUT_HEADER,
];
const HEADER_VALUE = /^[\t\x20-\x7e]*$/;
const PATH = /^\/[\x21-\x7e]*$/;
/** The first byte of an unfragmented binary frame (RFC 6455, section 5.2). */
const FINAL_BINARY = 0x82;

/** The frame in a text, or what is wrong with it, in words that fit into a close frame. */
export function parseFrame(json: string): ClientFrame | string {
  const fields = objectIn(json);
  if (fields === undefined) return "a frame must be a JSON object";
  const { type, channel, path, headers = {}, body = "", bytes, text } = fields;
  if (!isUint32(channel)) return "channel must be an integer from 0 to 4294967295";
  if (type === "end") return { type, channel };
  if (type === "credit") {
    return isUint32(bytes) ? { type, channel, bytes } : "bytes must be an integer of at least 0";
  }
  if (type === "message") {
    return typeof text === "string" ? { type, channel, text } : "text must be a string";
  }
  if (type !== "open") return "type must be open, credit, message or end";
  if (typeof path !== "string") return "path must be a string";
  if (typeof body !== "string") return "body must be a string";
  if (!isObject(headers) || Object.values(headers).some((value) => typeof value !== "string")) {
    return "headers must be an object of strings";
  }
  return { type, channel, path, headers: headers as OpenFrame["headers"], body };
}

/** Why the request of a frame is refused; undefined if HTTP could have carried it. */
export function requestFaultOf({ path, headers }: OpenFrame): RestFault | undefined {
  if (!PATH.test(path)) {
    return restFault(400, "INVALID_URL", 'path must begin with "/" and be percent-encoded');
  }
  let bytes = path.length;
  for (const [name, value] of Object.entries(headers)) {
    if (!HEADERS.includes(name)) {
      const message = `headers: leave out "${name.slice(0, 100)}"; a channel takes only`;
      return restFault(400, "INVALID_REQUEST", `${message} ${HEADERS.join(", ")}`);
    }
    if (!HEADER_VALUE.test(value)) {
      return restFault(400, "INVALID_REQUEST", `headers: ${name} must be printable ASCII`);
    }
    bytes += name.length + value.length;
  }
  if (bytes <= HEAD_BYTES_MAX) return undefined;
  return restFault(431, "HEADERS_TOO_LARGE", `path and headers are over ${HEAD_BYTES_MAX} bytes`);
}

/**
 * The start of the WebSocket frame for `bodyBytes` of a channel, followed by `roomBytes` that the
 * caller must fill. `ws` would need a copy to add the number, and a second buffer for its header.
 */
export function encodeDataHead(channel: number, bodyBytes: number, roomBytes: number): Buffer {
  const length = CHANNEL_NUMBER_BYTES + bodyBytes;
  const numberAt = length < 126 ? 2 : length < 65_536 ? 4 : 10;
  const frame = Buffer.allocUnsafe(numberAt + CHANNEL_NUMBER_BYTES + roomBytes);
  frame[0] = FINAL_BINARY;
  frame[1] = numberAt === 2 ? length : numberAt === 4 ? 126 : 127;
  if (numberAt === 4) frame.writeUInt16BE(length, 2);
  if (numberAt === 10) frame.writeBigUInt64BE(BigInt(length), 2);
  frame.writeUInt32BE(channel, numberAt);
  return frame;
}

function objectIn(json: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return isObject(value) ? value : undefined;
  } catch {
    // The caller reports that the text is no JSON object.
    return undefined;
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isUint32(value: unknown): value is number {
  return typeof value === "number" && value >>> 0 === value;
}
