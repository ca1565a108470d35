// The gateway's side of a gRPC call. It parses the caller's metadata, and answers through the same
// sink interface as the REST edge.
import type { CallHeadersResult } from "#workloads/core/grid/call-metadata/index.ts";
import { readCallHeaders, SESSION_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { REPEATED_HEADER, TIMEOUT_MS_MAX, type CallFault } from "#workloads/core/net/rest/index.ts";
import type { GrpcMethod, ServerCall } from "#workloads/platform/grpc/index.ts";
import { GrpcFailure, unaryMethod } from "#workloads/platform/grpc/index.ts";

import type { CallSink, ReplyAbout } from "../calls/call.ts";

/** One gRPC call as a method sees it. The method answers through the sink and ends it once. */
export class EdgeCall implements CallSink {
  /** The caller's timeout in milliseconds; undefined if it sent none. */
  readonly timeoutMs: number | undefined;
  /** The call headers parsed from the request's metadata. */
  readonly said: CallHeadersResult;
  readonly peerAddress: string;
  readonly #call: ServerCall;

  constructor(call: ServerCall) {
    const { timeoutMs } = call;
    this.timeoutMs = timeoutMs === undefined ? undefined : Math.min(timeoutMs, TIMEOUT_MS_MAX);
    this.said = readCallHeaders((name) => call.header(name));
    this.peerAddress = call.peerAddress;
    this.#call = call;
  }

  /** A header of the call, by its lower-case name. */
  header(name: string): string | undefined {
    return this.#call.header(name);
  }

  reply(response: Uint8Array, more: boolean, about?: ReplyAbout): void {
    this.#call.write(response);
    if (!more) this.finish(about);
  }

  /** Ends the call with status OK after the messages that were already sent. */
  finish(about?: ReplyAbout): void {
    const { sessionToken, repeated } = about ?? {};
    this.#call.finish([
      ...(sessionToken === undefined ? [] : [SESSION_HEADER, sessionToken]),
      ...(repeated === true ? [REPEATED_HEADER, "true"] : []),
    ]);
  }

  fail({ code, reason, message, details }: CallFault): void {
    this.#call.fail(new GrpcFailure(code, reason, message, { details }));
  }
}

/** Wraps a method with one request. `serve` may return a function to run on cancellation. */
export function edgeMethod(
  serve: (request: Buffer, call: EdgeCall) => (() => void) | undefined,
): GrpcMethod {
  return unaryMethod((request, call) => serve(request, new EdgeCall(call)));
}
