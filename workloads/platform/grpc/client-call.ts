import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";
import { fieldOf, Http2Code } from "#workloads/core/net/http2/index.ts";

import { bufferOf, Gathering } from "../bytes/index.ts";
import { systemDeadlines, Timed } from "../clock/index.ts";
import type { CallEnd } from "./call-end.ts";
import { GrpcFailure } from "./failure.ts";
import { inflateInTurn } from "./inflate.ts";
import { MessageReader } from "./message-reader.ts";
import { decodeGrpcMessage } from "./wire.ts";
import { parseStatus, status } from "./status.ts";

/** Receives the response to one call. Its methods must not throw. */
export interface AnswerListener {
  message(bytes: Buffer): void;
  /** Called exactly once, as the last event of the call. */
  ended(end: CallEnd): void;
  /** Called when all buffered output has been sent to the server. */
  drained?(): void;
  /** Called when the connection is closing. A long-running call should end. */
  closing?(): void;
}

/** The connection of a call. */
export interface CallHost {
  /** Whether the connection was established, so that data may have reached the server. */
  readonly isConnected: boolean;
  /** Why there is no answer, if the connection is gone. */
  readonly problem: string;
  /** Called with the headers of each response. */
  noteHead?(fields: FieldList, streamId: number): void;
  /** Called when one of the connection's calls ends, before the call's listener is. */
  ended?(): void;
  /** Calls `run` once the server has shown that it still reads. */
  whenHeard?(run: () => void): void;
}

/** Maximum size of an inflated message, since a few compressed bytes can expand enormously. */
const INFLATED_BYTES_MAX = 64 * 1024 * 1024;

/**
 * The client side of one gRPC call, on one HTTP/2 stream (gRPC over HTTP2). It reports the response
 * messages and the final status, and inflates compressed messages.
 */
export class ClientCall extends Timed implements StreamListener {
  /** The call's stream; undefined until the request is sent. */
  stream: Stream | undefined;
  /**
   * If the caller sets this, a call that it gives up keeps its stream while the server is silent,
   * and this gets the stream's end. A blocked runner names its culprit only then.
   */
  onLate: ((end: CallEnd) => void) | undefined;
  readonly endsAtMs: number;
  readonly #host: CallHost;
  readonly #listener: AnswerListener;
  readonly #reader = new MessageReader(Number.POSITIVE_INFINITY);
  #httpStatus: number | undefined;
  #encoding: string | undefined;
  /** Input buffered while a compressed message is inflated; undefined at other times. */
  #later: Gathering | undefined;
  /** Set when the server has sent the whole response. */
  #hasAll = false;
  #trailers: FieldList | undefined;
  #hasEnded = false;
  #forgetSignal: (() => void) | undefined;

  /** After `timeoutMs` the call fails with DEADLINE_EXCEEDED. Undefined means no timeout. */
  constructor(host: CallHost, listener: AnswerListener, timeoutMs?: number) {
    super();
    this.#host = host;
    this.#listener = listener;
    this.endsAtMs = performance.now() + (timeoutMs ?? Number.POSITIVE_INFINITY);
    if (timeoutMs !== undefined) systemDeadlines.add(this);
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Ends the call as CANCELLED. */
  cancel(): void {
    this.#giveUp(status.CANCELLED, "the call was cancelled");
  }

  /** Cancels the call when the signal is aborted, or at once if it already is. */
  cancelBy(signal: AbortSignal): void {
    if (signal.aborted) this.cancel();
    if (this.#hasEnded) return;
    const cancel = (): void => this.cancel();
    signal.addEventListener("abort", cancel, { once: true });
    this.#forgetSignal = () => signal.removeEventListener("abort", cancel);
  }

  /** Called by the deadline timer when the call's time is up. */
  expire(): void {
    this.#giveUp(status.DEADLINE_EXCEEDED, "there was no answer in time");
  }

  /** Called by the stream with the response headers or the trailers. */
  fields(fields: FieldList): void {
    if (this.#httpStatus === undefined) {
      this.#httpStatus = Number(fieldOf(fields, ":status"));
      this.#encoding = fieldOf(fields, "grpc-encoding");
      this.#host.noteHead?.(fields, this.stream?.id ?? 0);
    }
    if (fieldOf(fields, "grpc-status") !== undefined) this.#trailers = fields;
  }

  /** Called by the stream with each piece of the response body. */
  data(bytes: Uint8Array): void {
    // With any other status, the body is the error page of a proxy.
    if (this.#httpStatus !== 200) return;
    if (this.#later !== undefined) {
      this.#later.add(bytes, Number.POSITIVE_INFINITY);
      return;
    }
    const result = this.#reader.push(bufferOf(bytes));
    if (result.kind === "reject") {
      this.#giveUp(status.INTERNAL, "the answer is malformed");
      return;
    }
    for (const message of result.messages) {
      if (!this.#hasEnded) this.#listener.message(message);
    }
    if (result.kind === "compressed" && !this.#hasEnded) this.#inflate(result.compressed);
  }

  /** Called by the stream when the response is complete. */
  end(): void {
    this.#hasAll = true;
    if (this.#later !== undefined) return;
    const trailers = this.#trailers;
    if (trailers === undefined) this.#endWithoutStatus(Http2Code.noError);
    else {
      const sent = parseStatus(Number(fieldOf(trailers, "grpc-status")));
      // Rust's tonic answers CANCELLED at the deadline, which can arrive before our timer fires.
      const isLate = sent === status.CANCELLED && performance.now() >= this.endsAtMs;
      const code = isLate ? status.DEADLINE_EXCEEDED : sent;
      const message = decodeGrpcMessage(fieldOf(trailers, "grpc-message") ?? "");
      this.#end({ code, message, trailers, maybeSent: true });
    }
  }

  /** Called by the stream when it is reset or its connection is lost. */
  gone(code: number | undefined): void {
    if (code !== undefined) {
      this.#endWithoutStatus(code);
      return;
    }
    const { isConnected, problem: message } = this.#host;
    const maybeSent = this.stream !== undefined && isConnected;
    this.#end({ code: status.UNAVAILABLE, message, trailers: undefined, maybeSent });
  }

  /** Called by the stream when its buffered output has been sent. */
  drained(): void {
    this.#listener.drained?.();
  }

  /** Called by the stream when its connection begins to close. */
  closing(): void {
    this.#listener.closing?.();
  }

  /** Inflates the message and delivers it, followed by the input that arrived meanwhile. */
  #inflate(bytes: Buffer): void {
    const later = new Gathering();
    this.#later = later;
    this.stream?.hold();
    const message = {
      bytes,
      encoding: this.#encoding,
      bytesMax: INFLATED_BYTES_MAX,
      isWanted: () => !this.#hasEnded,
    };
    inflateInTurn(message, (result) => {
      this.#later = undefined;
      if (result instanceof GrpcFailure) {
        this.#giveUp(result.status, `the answer cannot be read: ${result.message}`);
        return;
      }
      this.stream?.release();
      this.#listener.message(result);
      this.data(later.take());
      if (this.#hasAll) this.end();
    });
  }

  #giveUp(code: status, message: string): void {
    if (this.#hasEnded) return;
    const reset = (): void => this.stream?.reset(Http2Code.cancel);
    if (this.onLate && this.stream && this.#host.whenHeard) this.#host.whenHeard(reset);
    else reset();
    this.#end({ code, message, trailers: undefined, maybeSent: this.stream !== undefined });
  }

  #endWithoutStatus(reset: number): void {
    const about = { trailers: undefined, maybeSent: reset !== Http2Code.refusedStream };
    const httpStatus = this.#httpStatus;
    if (httpStatus !== undefined && httpStatus !== 200) {
      const code = CODE_OF_HTTP.get(httpStatus) ?? status.UNKNOWN;
      this.#end({ ...about, code, message: `the server answered with HTTP status ${httpStatus}` });
    } else {
      const code = CODE_OF_RESET.get(reset) ?? status.INTERNAL;
      this.#end({ ...about, code, message: `the stream was reset with code ${reset}` });
    }
  }

  /** Ends the call. Only the first end is reported. */
  #end(end: CallEnd): void {
    if (this.#hasEnded) {
      this.onLate?.(end);
      return;
    }
    this.#hasEnded = true;
    systemDeadlines.delete(this);
    this.#forgetSignal?.();
    this.#host.ended?.();
    const hasHead = end.code !== status.OK && this.#httpStatus === 200;
    this.#listener.ended(hasHead ? { ...end, hasHead } : end);
  }
}

/** gRPC's mapping of HTTP statuses; any other is UNKNOWN. */
const CODE_OF_HTTP: ReadonlyMap<number, status> = new Map([
  [400, status.INTERNAL],
  [401, status.UNAUTHENTICATED],
  [403, status.PERMISSION_DENIED],
  [404, status.UNIMPLEMENTED],
  [429, status.UNAVAILABLE],
  [502, status.UNAVAILABLE],
  [503, status.UNAVAILABLE],
  [504, status.UNAVAILABLE],
]);

/** Maps HTTP/2 reset codes as in gRPC over HTTP2, "Errors". Any other becomes INTERNAL. */
const CODE_OF_RESET: ReadonlyMap<number, status> = new Map<number, status>([
  [Http2Code.refusedStream, status.UNAVAILABLE],
  [Http2Code.cancel, status.CANCELLED],
  [Http2Code.enhanceYourCalm, status.RESOURCE_EXHAUSTED],
  [Http2Code.inadequateSecurity, status.PERMISSION_DENIED],
]);
