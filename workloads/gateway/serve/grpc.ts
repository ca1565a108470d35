// The gateway's side of a gRPC call: what the caller says beside the request, and answers in the
// terms of the gateway's other edge.
import type { CallHeadersResult } from "#workloads/core/grid/call-metadata/index.ts";
import { readCallHeaders, SESSION_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import { REPEATED_HEADER, TIMEOUT_MS_MAX } from "#workloads/core/net/rest/index.ts";
import type { GrpcMethod, ServerCall } from "#workloads/platform/grpc/index.ts";
import { GrpcFailure, unaryMethod } from "#workloads/platform/grpc/index.ts";

import type { CallSink, ReplyAbout } from "../calls/call.ts";

/** One call as a method sees it: answer through the sink, at most once to its end. */
export class EdgeCall implements CallSink {
  /** Milliseconds that the caller waits; undefined = it did not say. */
  readonly timeoutMs: number | undefined;
  /** What the caller says beside the request, in its metadata. */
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

  /** Ends with OK after the messages so far. */
  finish(about?: ReplyAbout): void {
    const { sessionToken, repeated } = about ?? {};
    this.#call.finish([
      ...(sessionToken === undefined ? [] : [SESSION_HEADER, sessionToken]),
      ...(repeated === true ? [REPEATED_HEADER, "true"] : []),
    ]);
  }

  fail({ code, reason, message }: CallFault): void {
    this.#call.fail(new GrpcFailure(code, reason, message));
  }
}

/** A method with one request; `serve` may answer what to run when the caller goes away. */
export function edgeMethod(
  serve: (request: Buffer, call: EdgeCall) => (() => void) | undefined,
): GrpcMethod {
  return unaryMethod((request, call) => serve(request, new EdgeCall(call)));
}
