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

/** Hears the answer to one call. Must not throw. */
export interface AnswerListener {
  message(bytes: Buffer): void;
  /** Once, and nothing after it. */
  ended(end: CallEnd): void;
  /** The server has taken everything that had to wait. */
  drained?(): void;
  /** The connection is closing; a call that would go on for long should end. */
  closing?(): void;
}

/** The connection of a call. */
export interface CallHost {
  /** Whether anything can have reached the other side. */
  readonly isConnected: boolean;
  /** Why there is no answer, if the connection is gone. */
  readonly problem: string;
  /** One of its calls has ended; before the call's listener hears of it. */
  ended?(): void;
}

/** A few bytes can become as many. */
const INFLATED_BYTES_MAX = 64 * 1024 * 1024;

/**
 * gRPC calls as a client has them, each on one HTTP/2 stream (gRPC over HTTP2): the
 * messages that come back, and how it ended. Those that were compressed are inflated here.
 */
export class ClientCall extends Timed implements StreamListener {
  /** undefined until the call has left. */
  stream: Stream | undefined;
  readonly endsAtMs: number;
  readonly #host: CallHost;
  readonly #listener: AnswerListener;
  readonly #reader = new MessageReader(Number.POSITIVE_INFINITY);
  #httpStatus: number | undefined;
  #encoding: string | undefined;
  /** What has come since a compressed message that is being inflated; undefined = there is none. */
  #later: Gathering | undefined;
  /** The server has said everything. */
  #hasAll = false;
  #trailers: FieldList | undefined;
  #hasEnded = false;
  #forgetSignal: (() => void) | undefined;

  /** `timeoutMs`: until DEADLINE_EXCEEDED; undefined = never. */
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

  /** Cancels the call when that is aborted, or has been. */
  cancelBy(signal: AbortSignal): void {
    if (signal.aborted) this.cancel();
    if (this.#hasEnded) return;
    const cancel = (): void => this.cancel();
    signal.addEventListener("abort", cancel, { once: true });
    this.#forgetSignal = () => signal.removeEventListener("abort", cancel);
  }

  /** For the deadlines. */
  expire(): void {
    this.#giveUp(status.DEADLINE_EXCEEDED, "there was no answer in time");
  }

  /** For the stream. */
  fields(fields: FieldList): void {
    if (this.#httpStatus === undefined) {
      this.#httpStatus = Number(fieldOf(fields, ":status"));
      this.#encoding = fieldOf(fields, "grpc-encoding");
    }
    if (fieldOf(fields, "grpc-status") !== undefined) this.#trailers = fields;
  }

  /** For the stream. */
  data(bytes: Uint8Array): void {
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

  /** For the stream. */
  end(): void {
    this.#hasAll = true;
    if (this.#later !== undefined) return;
    const trailers = this.#trailers;
    if (trailers === undefined) this.#endWithoutStatus(Http2Code.noError);
    else {
      const code = parseStatus(Number(fieldOf(trailers, "grpc-status")));
      const message = decodeGrpcMessage(fieldOf(trailers, "grpc-message") ?? "");
      this.#end({ code, message, trailers, maybeSent: true });
    }
  }

  /** For the stream: it was reset, or is gone with its connection. */
  gone(code: number | undefined): void {
    if (code !== undefined) {
      this.#endWithoutStatus(code);
      return;
    }
    const { isConnected, problem: message } = this.#host;
    const maybeSent = this.stream !== undefined && isConnected;
    this.#end({ code: status.UNAVAILABLE, message, trailers: undefined, maybeSent });
  }

  /** For the stream. */
  drained(): void {
    this.#listener.drained?.();
  }

  /** For the stream. */
  closing(): void {
    this.#listener.closing?.();
  }

  /** Tells the message when it is inflated, and then what has come after it. */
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
    this.stream?.reset(Http2Code.cancel);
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

  /** The first end counts. */
  #end(end: CallEnd): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    systemDeadlines.delete(this);
    this.#forgetSignal?.();
    this.#host.ended?.();
    this.#listener.ended(end);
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

/** gRPC over HTTP2, "Errors"; any other is INTERNAL. */
const CODE_OF_RESET: ReadonlyMap<number, status> = new Map<number, status>([
  [Http2Code.refusedStream, status.UNAVAILABLE],
  [Http2Code.cancel, status.CANCELLED],
  [Http2Code.enhanceYourCalm, status.RESOURCE_EXHAUSTED],
  [Http2Code.inadequateSecurity, status.PERMISSION_DENIED],
]);
