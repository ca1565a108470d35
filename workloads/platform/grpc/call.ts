import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";
import { encodeFields, fieldOf, joinedFieldOf } from "#workloads/core/net/http2/index.ts";

import { bufferOf, compacted, Gathering } from "../bytes/index.ts";
import { systemDeadlines, Timed } from "../clock/index.ts";
import type { Claim, Inbound, ShedReason } from "../incoming/index.ts";
import { GrpcFailure, sentFor } from "./failure.ts";
import { ACCEPTED_ENCODINGS, inflateInTurn, tooLarge } from "./inflate.ts";
import { frameMessage, MessageReader } from "./message-reader.ts";
import { encodeGrpcMessage, parseGrpcTimeout } from "./wire.ts";
import { status } from "./status.ts";

/** Receives the request messages and events of one call. Its methods must not throw. */
export interface CallListener {
  /** Bytes that the listener holds while it awaits more input; undefined if it awaits none. */
  readonly heldBytes?: number | undefined;
  message(bytes: Buffer): void;
  /** Called when the caller has sent its last message. */
  end(): void;
  /** Called on cancellation, timeout or a closed connection, unless the call has already ended. */
  gone?(): void;
  /** Called when all buffered output has been sent to the caller. */
  drained?(): void;
  /** Called when the connection is closing. A long-running call should end. */
  closing?(): void;
}

/** Starts to serve a call; returns the listener for its messages. */
export type GrpcMethod = (call: ServerCall) => CallListener;

/** Methods by path, `/package.Service/Method`. */
export class GrpcServices {
  readonly #methods = new Map<string, GrpcMethod>();

  /** Adds a method, or replaces the one with the same path. */
  add(path: string, method: GrpcMethod): void {
    this.#methods.set(path, method);
  }

  /** Returns the method with this path; undefined if there is none. */
  find(path: string): GrpcMethod | undefined {
    return this.#methods.get(path);
  }
}

/** Called at the end of every call. */
export type OnCallEnd = (seen: {
  readonly path: string;
  readonly code: number;
  readonly seconds: number;
}) => void;

/** The services and limits with which calls are served. */
export interface CallOptions {
  readonly services: GrpcServices;
  readonly maxMessageBytes: number;
  /** If set, the call is refused with this failure. */
  readonly refusal?: GrpcFailure | undefined;
  readonly onEnd?: OnCallEnd | undefined;
  /**
   * Replaces the default head. The first call of a connection gets it at once, so that the client
   * learns it even if no call ever ends.
   */
  readonly head?: ResponseHead | undefined;
}

/** The headers of a response, which are encoded once for all calls. */
export interface ResponseHead {
  readonly fields: FieldList;
  readonly encoded: Uint8Array;
}

/** The head of a response with these additional headers. */
export function responseHeadOf(headers: FieldList): ResponseHead {
  const fields = [...HEAD_FIELDS, ...headers];
  return { fields, encoded: encodeFields(fields) };
}

/** The header fields that start every response. */
const HEAD_FIELDS = [
  ...[":status", "200", "content-type", "application/grpc"],
  ...["grpc-accept-encoding", ACCEPTED_ENCODINGS],
];
const HEAD = responseHeadOf([]);
const OK_TRAILERS = encodeFields(["grpc-status", "0"]);
/**
 * A grace period after a deadline, in which the handler can report more precisely what timed out.
 */
const GRACE_MS = 10;

function shedFailure(reason: ShedReason): GrpcFailure {
  if (reason === "stalled") {
    return new GrpcFailure(
      status.DEADLINE_EXCEEDED,
      "DEADLINE_EXCEEDED",
      "the request has stopped arriving",
    );
  }
  const text = "too many unfinished requests are arriving at once; send this one again";
  return new GrpcFailure(status.RESOURCE_EXHAUSTED, "OVERLOADED", text);
}

/** Whether a request is gRPC, by its content type. */
export function isGrpc(fields: FieldList): boolean {
  const type = fieldOf(fields, "content-type");
  if (type === undefined || !type.startsWith("application/grpc")) return false;
  const next = type["application/grpc".length];
  return next === undefined || next === "+" || next === ";";
}

/**
 * The server side of one gRPC call, on one HTTP/2 stream (gRPC over HTTP2). Messages are passed as
 * bytes, and compressed ones are inflated here.
 *
 * Only the first end of a call counts; later writes are dropped.
 */
export class ServerCall extends Timed implements StreamListener {
  readonly path: string;
  /** The IP address of the connection's other end; empty if it is unknown. */
  readonly peerAddress: string;
  /** The caller's timeout in milliseconds; undefined if it sent none. */
  readonly timeoutMs: number | undefined;
  /** The caller's deadline on the clock of `performance.now()`; Infinity if it has none. */
  readonly deadlineAtMs: number;
  readonly endsAtMs: number;
  readonly #stream: Stream;
  readonly #fields: FieldList;
  readonly #head: ResponseHead;
  readonly #onEnd: OnCallEnd | undefined;
  readonly #reader: MessageReader;
  readonly #messageBytesMax: number;
  readonly #startedMs = performance.now();
  readonly #claim: Claim | undefined;
  #listener: CallListener | undefined;
  #hasHead = false;
  #hasEnded = false;
  /** Set when the caller has sent the whole request. */
  #hasAll = false;
  #isHeld = false;
  /** Input buffered while a compressed message is inflated; undefined at other times. */
  #later: Gathering | undefined;
  /** The compressed message, kept until it is inflated or the call ends. */
  #compressed: Buffer | undefined;

  /**
   * Starts to serve the stream; the result is the stream's listener. With `inbound`, the request
   * counts against the limits of the process while it arrives.
   */
  constructor(stream: Stream, fields: FieldList, options: CallOptions, inbound?: Inbound) {
    super();
    this.#claim = inbound?.claim((reason) => this.#abort(shedFailure(reason)));
    this.#stream = stream;
    this.#fields = fields;
    this.#head = options.head ?? HEAD;
    if (options.head !== undefined && stream.id === 1) this.sendHead();
    this.peerAddress = stream.peerAddress;
    this.#onEnd = options.onEnd;
    this.#reader = new MessageReader(options.maxMessageBytes);
    this.#messageBytesMax = options.maxMessageBytes;
    this.path = fieldOf(fields, ":path") ?? "";
    const wish = fieldOf(fields, "grpc-timeout");
    const timeoutMs = wish === undefined ? undefined : parseGrpcTimeout(wish);
    this.deadlineAtMs = this.#startedMs + (timeoutMs ?? Number.POSITIVE_INFINITY);
    this.timeoutMs = timeoutMs;
    this.endsAtMs = this.deadlineAtMs + GRACE_MS;
    if (timeoutMs !== undefined) systemDeadlines.add(this);
    const method = options.services.find(this.path);
    if (options.refusal !== undefined) this.fail(options.refusal);
    else if (method === undefined || fieldOf(fields, ":method") !== "POST") {
      this.refuse(`unknown method ${this.path}`);
    } else if (wish !== undefined && timeoutMs === undefined) {
      this.fail(new GrpcFailure(status.INTERNAL, "INTERNAL", `"${wish}" is no grpc-timeout`));
    } else this.#listener = method(this);
    this.#account(0);
  }

  /** True once a status was sent or the client is gone. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** The number of bytes that the caller has not read yet. */
  get unsentBytes(): number {
    return this.#stream.unsentBytes;
  }

  /** Returns a header by its lower-case name. Repeated values are joined. */
  header(name: string): string | undefined {
    return joinedFieldOf(this.#fields, name);
  }

  /** Sends a message. */
  write(message: Uint8Array): void {
    if (this.#hasEnded) return;
    this.sendHead();
    this.#stream.send(frameMessage(message));
  }

  /** Ends the call with status OK and these trailers. */
  finish(trailers?: FieldList): void {
    if (this.#hasEnded) return;
    this.sendHead();
    this.#note(status.OK);
    const block =
      trailers === undefined || trailers.length === 0
        ? OK_TRAILERS
        : encodeFields(["grpc-status", "0", ...trailers]);
    this.#stream.sendFields(block, true);
  }

  /** Ends the call with an error. Any cause but a {@link GrpcFailure} becomes INTERNAL. */
  fail(cause: unknown): void {
    if (this.#hasEnded) return;
    const { code, message, trailers } = sentFor(cause);
    this.#note(code);
    const fields = [
      ...(this.#hasHead ? [] : this.#head.fields),
      ...["grpc-status", String(code), "grpc-message", encodeGrpcMessage(message)],
      ...trailers,
    ];
    this.#stream.sendFields(encodeFields(fields), true);
  }

  /** Ends the call as UNIMPLEMENTED, for a request that does not fit this method. */
  refuse(message: string): void {
    this.fail(new GrpcFailure(status.UNIMPLEMENTED, "UNIMPLEMENTED", message));
  }

  /** Says whether the method is doing work for the caller, which protects it from being shed. */
  setServed(isServed: boolean): void {
    this.#stream.setServed(isServed);
  }

  /** Applies backpressure: the caller can send only about one more megabyte. */
  hold(): void {
    this.#isHeld = true;
    this.#stream.hold();
  }

  /** Ends the backpressure of {@link ServerCall.hold}. */
  release(): void {
    this.#isHeld = false;
    if (this.#later === undefined) this.#stream.release();
    this.#account(0);
  }

  /** Called by the stream with each piece of the request body. */
  data(bytes: Uint8Array): void {
    if (this.#hasEnded) return;
    const isWhole = this.#stream.remoteEnded;
    const piece = isWhole || this.#claim === undefined ? bytes : compacted(bytes);
    if (this.#later === undefined) this.#read(bufferOf(piece));
    else this.#later.add(piece, Number.POSITIVE_INFINITY);
    if (!isWhole || this.#later !== undefined) this.#account(bytes.length);
  }

  /** Called by the stream when the request is complete. */
  end(): void {
    this.#hasAll = true;
    if (this.#hasEnded || this.#later !== undefined) return;
    this.#claim?.release();
    if (this.#reader.pendingBytes === 0) this.#listener?.end();
    else this.fail(new GrpcFailure(status.INTERNAL, "INTERNAL", "the stream ended in a message"));
  }

  /** Called by the stream when it is reset or its connection is lost. */
  gone(): void {
    if (this.#hasEnded) return;
    this.#note(status.CANCELLED);
    this.#listener?.gone?.();
  }

  /** Called by the stream when its connection begins to close. */
  closing(): void {
    if (!this.#hasEnded) this.#listener?.closing?.();
  }

  /** Called by the stream when its buffered output has been sent. */
  drained(): void {
    if (!this.#hasEnded) this.#listener?.drained?.();
  }

  /** Called by the deadline timer when the call's time is up. */
  expire(): void {
    const text = "no answer in time";
    this.#abort(new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", text));
  }

  /** Begins the response, unless it has begun. */
  sendHead(): void {
    if (!this.#hasHead && !this.#hasEnded) this.#stream.sendFields(this.#head.encoded, false);
    this.#hasHead = true;
  }

  #abort(failure: GrpcFailure): void {
    this.fail(failure);
    this.#listener?.gone?.();
  }

  /** Claims the memory of the unfinished request. Between two messages a stream claims nothing. */
  #account(receivedBytes: number): void {
    if (this.#claim === undefined || this.#hasEnded) return;
    const listenerBytes = this.#listener?.heldBytes;
    const isAwaited = listenerBytes !== undefined || this.#reader.pendingBytes > 0;
    // A caller that is under backpressure cannot meet a deadline.
    if (this.#later === undefined && (!isAwaited || this.#isHeld || this.#hasAll)) {
      this.#claim.release();
      return;
    }
    const inflating = (this.#compressed?.buffer.byteLength ?? 0) + (this.#later?.heldBytes ?? 0);
    this.#claim.hold(this.#reader.heldBytes + (listenerBytes ?? 0) + inflating, receivedBytes);
  }

  #read(bytes: Buffer): void {
    const result = this.#reader.push(bytes);
    if (result.kind === "reject") {
      const text = "the prefix of a message is malformed";
      const isMalformed = result.reason === "malformed";
      this.fail(isMalformed ? new GrpcFailure(status.INTERNAL, "INTERNAL", text) : tooLarge());
      return;
    }
    for (const message of result.messages) {
      if (!this.#hasEnded) this.#listener?.message(message);
    }
    if (result.kind === "compressed" && !this.#hasEnded) this.#inflate(result.compressed);
  }

  /** Inflates the message and delivers it, followed by the input that arrived meanwhile. */
  #inflate(bytes: Buffer): void {
    const later = new Gathering();
    this.#later = later;
    this.#compressed = bytes;
    this.#stream.hold();
    const compressed = (): Buffer => this.#compressed ?? Buffer.alloc(0);
    const message = {
      // The queue must not keep the bytes of a call that was shed.
      get bytes() {
        return compressed();
      },
      encoding: this.header("grpc-encoding"),
      bytesMax: this.#messageBytesMax,
      isWanted: () => !this.#hasEnded,
    };
    inflateInTurn(message, (result) => {
      if (result instanceof GrpcFailure) {
        this.fail(result);
        return;
      }
      this.#later = this.#compressed = undefined;
      if (!this.#isHeld) this.#stream.release();
      this.#listener?.message(result);
      this.data(later.take());
      if (this.#hasAll) this.end();
    });
  }

  #note(code: number): void {
    this.#hasEnded = true;
    systemDeadlines.delete(this);
    this.#claim?.release();
    this.#reader.drop();
    this.#later?.take();
    this.#compressed = undefined;
    const seconds = (performance.now() - this.#startedMs) / 1000;
    this.#onEnd?.({ path: this.path, code, seconds });
  }
}
