// The server side of oaas.Link and oaas.DataStream: many calls multiplexed on one gRPC stream. The
// server applies backpressure by pausing its reads while too many calls are running or too many
// replies are unsent. When a stream breaks, its running calls are cancelled.
import { assertNever, errorMessage, InFlight, joined } from "#api/base/index.ts";
import { DataStream, Link, Method } from "#api/gen/oaas-stream_pb.ts";

import { systemDeadlines, Timed } from "../clock/index.ts";
import type { CallListener, GrpcServices, ServerCall } from "../grpc/index.ts";
import {
  GRPC_MESSAGE_BYTES_MAX,
  GrpcFailure,
  methodPath,
  shuttingDown,
  status,
} from "../grpc/index.ts";
import type { ReplyDraft, ReplyExtras, WireCall, WireReply } from "./codec.ts";
import { decodeCalls, encodeReplies, failedReply, newReply, replyBytes } from "./codec.ts";
import { LONG_POLLS } from "./long-polls.ts";
import { Outbox } from "./outbox.ts";
import { Assemblies, piecesOf } from "./pieces.ts";

/** Ends one call, with all its responses in order or with a failure. Later uses are ignored. */
export interface Responder {
  ok(responses: readonly Uint8Array[], extras?: ReplyExtras): void;
  fail(failure: GrpcFailure): void;
}

/**
 * Answers one call through `respond`, now or later, and must not throw. It may return a function
 * that the server runs if the call is cancelled, times out or loses its stream.
 */
export type StreamHandler = (call: WireCall, respond: Responder) => (() => void) | undefined;

/** Reading from a stream pauses while this many of its calls, long polls apart, are running. */
const INFLIGHT_MAX = 4096;
/** Reading from a stream pauses while the requests of its running calls exceed this size. */
const INFLIGHT_BYTES_MAX = 16 * 1024 * 1024;
/** Reading from a stream pauses while its queued replies exceed this size. */
const UNSENT_BYTES_MAX = 16 * 1024 * 1024;
/** A stream is aborted when its partly received requests together exceed this size. */
const PARTIAL_BYTES_MAX = 2 * GRPC_MESSAGE_BYTES_MAX;
const EMPTY_BYTES: Uint8Array = new Uint8Array(0);

/**
 * Registers the service's `exchange` method, which passes each call on a stream to `handler`.
 * `refusalOf` sees each stream once; if it returns a failure, all calls of that stream get it.
 */
export function addExchange(
  services: GrpcServices,
  service: "Link" | "DataStream",
  handler: StreamHandler,
  refusalOf?: (stream: ServerCall) => GrpcFailure | undefined,
): void {
  const { exchange } = (service === "Link" ? Link : DataStream).method;
  services.add(methodPath(exchange), (call) => {
    const refusal = refusalOf?.(call);
    if (refusal === undefined) return new Exchange(call, handler);
    return new Exchange(call, (_call, respond) => void respond.fail(refusal));
  });
}

/** The server's record of one call, which is also the responder given to the call's handler. */
class RunningCall extends Timed implements Responder {
  readonly id: number;
  readonly bytes: number;
  readonly endsAtMs: number;
  readonly isLongPoll: boolean;
  cancel: (() => void) | undefined;
  hasEnded = false;
  readonly #exchange: Exchange;

  constructor(exchange: Exchange, { id, method, request, deadlineMs }: WireCall) {
    super();
    this.#exchange = exchange;
    this.id = id;
    this.isLongPoll = LONG_POLLS.has(method);
    this.bytes = request.byteLength;
    this.endsAtMs = performance.now() + deadlineMs;
  }

  ok(responses: readonly Uint8Array[], extras?: ReplyExtras): void {
    this.#exchange.answer(this, responses, extras);
  }

  fail(failure: GrpcFailure): void {
    this.#exchange.refuse(this, failure);
  }

  /** Fails the call and cancels its handler when the deadline set by the caller has passed. */
  expire(): void {
    const text = "no answer in time";
    this.fail(new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", text));
    this.cancel?.();
  }
}

/** Serves one stream: decodes its calls, runs them, and queues their replies. */
class Exchange implements CallListener {
  readonly #call: ServerCall;
  readonly #handler: StreamHandler;
  readonly #inflight = new InFlight<number, RunningCall>();
  readonly #assemblies = new Assemblies(GRPC_MESSAGE_BYTES_MAX);
  #inflightBytes = 0;
  /**
   * The number of running long polls. Their handler bounds them, and they must not block other
   * calls.
   */
  #longPolls = 0;
  readonly #outbox: Outbox<WireReply>;
  /**
   * Set when the client ends its side of the stream (`end`) or the server shuts down (`closing`);
   * never reset. The stream then finishes as soon as the last reply is written.
   */
  #isInputEnded = false;
  /** Set by `closing` and never reset. While it is true, new calls are refused. */
  #isDraining = false;
  /** Set when the stream has finished or broken; never reset. Later replies are discarded. */
  #isClosed = false;
  /** Set by `#pauseIfOverloaded`; reset by `#resumeOrFinish` once the load is within the limits. */
  #isReadingPaused = false;
  #onDrained: () => void = () => undefined;

  constructor(call: ServerCall, handler: StreamHandler) {
    this.#call = call;
    this.#handler = handler;
    this.#outbox = new Outbox({
      encode: encodeReplies,
      sizeOf: replyBytes,
      onDrain: () => this.#resumeOrFinish(),
    });
    this.#outbox.attach({
      write: (frame) => {
        call.write(joined(frame));
        return call.unsentBytes === 0;
      },
      once: (_event, listener) => (this.#onDrained = listener),
    });
  }

  get heldBytes(): number | undefined {
    return this.#assemblies.bytes > 0 ? this.#assemblies.bytes : undefined;
  }

  end(): void {
    this.#isInputEnded = true;
    this.#resumeOrFinish();
  }

  drained(): void {
    this.#onDrained();
  }

  /** Starts a graceful shutdown: refuses new calls, and ends the stream after the last reply. */
  closing(): void {
    this.#isDraining = true;
    this.#isInputEnded = true;
    this.#resumeOrFinish();
  }

  message(frame: Buffer): void {
    let calls: readonly WireCall[];
    try {
      calls = decodeCalls(frame);
    } catch (cause: unknown) {
      const text = `not a CallBatch: ${errorMessage(cause)}`;
      this.#abort(new GrpcFailure(status.INVALID_ARGUMENT, "MALFORMED_BATCH", text));
      return;
    }
    for (const call of calls) {
      if (call.method === Method.CANCEL) this.#cancel(call.id);
      else this.#receivePiece(call);
    }
    if (this.#assemblies.bytes > PARTIAL_BYTES_MAX) {
      const text = "too many fragmented requests are in progress";
      this.#abort(new GrpcFailure(status.RESOURCE_EXHAUSTED, "LINK_BUSY", text));
    }
    this.#call.setServed(this.#inflight.size > 0);
    this.#pauseIfOverloaded();
  }

  #abort(refusal: GrpcFailure): void {
    this.#call.fail(refusal);
    this.gone();
  }

  #receivePiece(call: WireCall): void {
    const assembled = this.#assemblies.take(call.id, call.request, call.partial === true);
    switch (assembled.kind) {
      case "partial":
        return;
      case "whole":
        this.#startCall(
          assembled.bytes === call.request ? call : { ...call, request: assembled.bytes },
        );
        return;
      case "too-large": {
        const text = `the request is over ${GRPC_MESSAGE_BYTES_MAX} bytes`;
        const failure = new GrpcFailure(status.RESOURCE_EXHAUSTED, "REQUEST_TOO_LARGE", text);
        this.#reply(failureReply(call.id, failure));
        return;
      }
      default:
        assertNever(assembled);
    }
  }

  #startCall(call: WireCall): void {
    if (this.#inflight.has(call.id)) {
      const text = `call ${call.id} is in flight on this stream`;
      this.#reply(failureReply(call.id, new GrpcFailure(status.ALREADY_EXISTS, "CALL_ID", text)));
      return;
    }
    if (this.#isDraining) {
      this.#reply(failureReply(call.id, shuttingDown()));
      return;
    }
    const running = new RunningCall(this, call);
    running.cancel = this.#handler(call, running);
    // Most reads are answered synchronously and need no tracking.
    if (running.hasEnded) return;
    this.#inflight.set(call.id, running);
    this.#inflightBytes += running.bytes;
    if (running.isLongPoll) this.#longPolls += 1;
    if (call.deadlineMs > 0) systemDeadlines.add(running);
  }

  /** Sends the responses of a successful call. `extras` are attached to the last response. */
  answer(running: RunningCall, responses: readonly Uint8Array[], extras?: ReplyExtras): void {
    if (!this.#markEnded(running)) return;
    const { id } = running;
    const last = responses.length - 1;
    for (let at = 0; at < last; at += 1) {
      this.#replyInPieces({ ...okReply(id, responses[at]), more: true });
    }
    this.#replyInPieces(okReply(id, responses[last], extras));
  }

  refuse(running: RunningCall, failure: GrpcFailure): void {
    if (this.#markEnded(running)) this.#reply(failureReply(running.id, failure));
  }

  /** Marks a call as ended and stops tracking it. Returns false if it had already ended. */
  #markEnded(running: RunningCall): boolean {
    if (running.hasEnded) return false;
    running.hasEnded = true;
    systemDeadlines.delete(running);
    if (!this.#inflight.delete(running.id)) return true;
    this.#call.setServed(this.#inflight.size > 0);
    this.#inflightBytes -= running.bytes;
    if (running.isLongPoll) this.#longPolls -= 1;
    return true;
  }

  #replyInPieces(reply: WireReply): void {
    const pieces = piecesOf(reply.response);
    const last = pieces.length - 1;
    for (let at = 0; at < last; at += 1) {
      this.#reply({ ...okReply(reply.id, pieces[at]), more: true, partial: true });
    }
    this.#reply(last === 0 ? reply : { ...reply, response: pieces[last] ?? EMPTY_BYTES });
  }

  #reply(reply: WireReply): void {
    if (!this.#isClosed) this.#outbox.add(reply);
  }

  #cancel(id: number): void {
    this.#assemblies.drop(id);
    const running = this.#inflight.get(id);
    if (running === undefined || !this.#markEnded(running)) return;
    running.cancel?.();
    this.#resumeOrFinish();
  }

  #pauseIfOverloaded(): void {
    if (this.#isReadingPaused || !this.#isOverloaded()) return;
    this.#isReadingPaused = true;
    this.#call.hold();
  }

  #resumeOrFinish(): void {
    if (this.#isClosed) return;
    if (this.#isReadingPaused && !this.#isOverloaded()) {
      this.#isReadingPaused = false;
      this.#call.release();
    }
    if (this.#isInputEnded && this.#inflight.size === 0 && this.#outbox.queuedBytes === 0) {
      this.#isClosed = true;
      this.#call.finish();
    }
  }

  #isOverloaded(): boolean {
    return (
      this.#inflight.size - this.#longPolls >= INFLIGHT_MAX ||
      this.#inflightBytes > INFLIGHT_BYTES_MAX ||
      this.#outbox.queuedBytes > UNSENT_BYTES_MAX
    );
  }

  gone(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#outbox.attach(undefined);
    this.#outbox.takeAll();
    const open = [...this.#inflight.values()];
    this.#inflight.clear();
    for (const running of open) {
      systemDeadlines.delete(running);
      running.cancel?.();
    }
  }
}

function okReply(id: number, response = EMPTY_BYTES, extras?: ReplyExtras): ReplyDraft {
  const reply = newReply(id);
  reply.response = response;
  reply.mark = extras?.mark;
  reply.repeated = extras?.repeated;
  return reply;
}

function failureReply(id: number, failure: GrpcFailure): WireReply {
  const reply = failedReply(id, failure.status, failure.code, failure.message);
  reply.rightPartition = failure.rightPartition ?? 0;
  reply.generation = failure.generation ?? 0n;
  reply.leader = failure.leader;
  reply.details = failure.details;
  return reply;
}
