// Carries the calls of `oaas/client` as Zenoh queries. It translates requests and answers with the
// gateway's own functions, so that a method and its caller see the same on both ways.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { InvocationRequestSchema, InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { FAULT_HEADER, type ZenohFault } from "#api/workload/oaas/calls/zenoh.ts";
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";
import { restFromResponseStatus } from "#workloads/core/net/rest/fault.ts";
import {
  INVOCATION_HEADER,
  resultHeaders,
  STATUS_HEADER,
} from "#workloads/core/net/rest/headers.ts";
import { typedRequest, typedWrapping } from "#workloads/core/net/rest/typed.ts";

import { KEY_HEADER } from "../client/attempts.ts";
import { faultOf, type Fault } from "../client/errors.ts";
import type { GatewayRequest, Outcome, Transport } from "../client/gateway.ts";
import { RETRY_MS, Session } from "../client/session.ts";
import { keyedCallKey, resultsKey } from "./keys.ts";
import { Router, type OpenLink, type Reply } from "./router.ts";

/** The address of the router, and the patience of calls. */
export interface ZenohOptions {
  /** The remote API of the router, such as "ws://localhost:10000". */
  readonly url: string | URL;
  /**
   * Milliseconds for which a call is retried after its first failure. Default 60,000; 0 turns
   * retries off.
   */
  readonly retryMs?: number | undefined;
  /**
   * Milliseconds that one attempt may take, from 1 to 86,400,000. Default 60,000. A durable method
   * or a workflow is awaited beyond it.
   */
  readonly timeoutMs?: number | undefined;
}

const TIMEOUT_MS = 60_000;
const TIMEOUT_MS_MAX = 86_400_000;
/** Routers and data pods take messages of 16 MiB. A larger one would end the connection. */
const REQUEST_BYTES_MAX = 15 * 1024 * 1024;
const STILL_RUNNING = 202;

/** Sends calls through one router. */
export class ZenohTransport implements Transport {
  readonly router: Router;
  readonly session: Session;
  /** The router ends an attempt after `timeoutMs`. */
  readonly answerMs = Infinity;
  readonly #timeoutMs: number;

  /** Throws a TypeError for an invalid option. */
  constructor({ url, retryMs = RETRY_MS, timeoutMs = TIMEOUT_MS }: ZenohOptions, open: OpenLink) {
    const address = String(url);
    if (!/^wss?:\/\//.test(address) || !URL.canParse(address)) {
      throw new TypeError(`url: "${address}" must be an address that begins with ws:// or wss://`);
    }
    if (!(retryMs >= 0)) throw new TypeError(`retryMs: ${retryMs} must be 0 or more`);
    if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs > TIMEOUT_MS_MAX) {
      throw new TypeError(`timeoutMs: ${timeoutMs} must be an integer from 1 to ${TIMEOUT_MS_MAX}`);
    }
    this.router = new Router(address, open);
    this.session = new Session({ retryMs });
    this.#timeoutMs = timeoutMs;
  }

  /** Sends a call once. Rejects if the signal aborts, or with a TypeError for an invalid key. */
  async attempt(request: GatewayRequest, signal: AbortSignal | undefined): Promise<Outcome> {
    signal?.throwIfAborted();
    const { path, headers, body = "" } = request;
    const idempotencyKey = headers[KEY_HEADER];
    const key = idempotencyKey === undefined ? path : keyedCallKey(path, idempotencyKey);
    const given = typedRequest(headers, new TextEncoder().encode(body));
    if (given.kind === "invalid") return failed(given.fault);
    // The request of a call on an object has the same fields, and the key names the object.
    const fields = { payload: given.payload, options: given.options };
    const bytes = toBinary(InvocationRequestSchema, create(InvocationRequestSchema, fields));
    if (bytes.byteLength > REQUEST_BYTES_MAX) {
      const message = `the argument must have at most ${REQUEST_BYTES_MAX} bytes`;
      return failed({ status: 413, code: "PAYLOAD_TOO_LARGE", message });
    }
    const outcome = this.router.query(key, bytes, this.#timeoutMs, signal).then(
      (reply) => outcomeOf(request, reply),
      (cause: unknown) => failed(this.router.faultOf(cause)),
    );
    return await (signal === undefined ? outcome : unlessAborted(outcome, signal));
  }
}

async function unlessAborted(outcome: Promise<Outcome>, signal: AbortSignal): Promise<Outcome> {
  await new Promise<void>((resolve) => {
    const end = (): void => {
      signal.removeEventListener("abort", end);
      resolve();
    };
    signal.addEventListener("abort", end);
    outcome.then(end, end);
  });
  signal.throwIfAborted();
  return await outcome;
}

function failed(fault: Fault): Outcome {
  return { kind: "fault", fault };
}

function outcomeOf(request: GatewayRequest, reply: Reply): Outcome {
  const { path } = request;
  if (reply === undefined) {
    // A data pod that ends during the call gives no reply either, so the method may have run.
    const needs = "its class must be ready, have no rules, and have this router in its Environment";
    const message = `no data pod has answered ${path}: ${needs}`;
    return failed({ status: 503, code: "NO_QUERYABLE", message, retryAfterMs: 0 });
  }
  // This is the text of Zenoh's own error reply.
  if (reply === "Timeout")
    return failed({ status: 504, code: "TIMEOUT", message: `${path} has not answered in time` });
  if (typeof reply === "string") {
    return failed({ status: 404, code: "NOT_FOUND", message: `${reply}; upgrade the data pods` });
  }
  try {
    return parseAnswer(reply, request);
  } catch (cause: unknown) {
    const message = `the reply to ${path} is malformed: ${errorMessage(cause)}`;
    return failed({ status: 502, code: "DECODE_ERROR", message, cause });
  }
}

function parseAnswer(reply: Uint8Array, request: GatewayRequest): Outcome {
  const answer = fromBinary(InvocationResponseSchema, reply);
  const body = new TextDecoder().decode(answer.payload);
  const { status, code } = restFromResponseStatus(answer.status);
  const fault = answer.headers[FAULT_HEADER];
  if (status !== 200 && fault !== undefined) return parseFault(fault, body, request);
  const headers = new Headers({
    ...resultHeaders(answer.headers),
    [INVOCATION_HEADER]: "",
    [STATUS_HEADER]: code,
  });
  const response = { status, headers };
  if (status !== 200) return failed(faultOf(response, body));
  const wrapping = typedWrapping(request.headers["accept"], answer);
  if (wrapping === undefined) return { kind: "answer", response, body };
  headers.set("content-type", TYPED_JSON);
  return { kind: "answer", response, body: wrapping.before + body + wrapping.after };
}

function parseFault(header: string, message: string, request: GatewayRequest): Outcome {
  const { status, code, retryAfterSeconds } = JSON.parse(header) as ZenohFault;
  if (status === STILL_RUNNING) {
    // Repeating the call instead would run it again once its idempotency key has expired.
    const { accept = "", [KEY_HEADER]: key = "" } = request.headers;
    const headers = { accept, [KEY_HEADER]: key };
    const poll = { method: "GET", path: resultsKey(request.path), headers } as const;
    const response = { status, headers: new Headers() };
    return { kind: "answer", response, body: "", poll };
  }
  if (retryAfterSeconds === undefined) return failed({ status, code, message });
  return failed({ status, code, message, retryAfterMs: retryAfterSeconds * 1000 });
}
