// The answering side of oaas.Link and oaas.DataStream. Reads as long as few calls are in flight and
// the peer takes its replies; a stream that ends cancels what it asked for.
import { assertNever, errorMessage, joined } from "#api/base/index.ts";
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
import { Outbox } from "./outbox.ts";
import { Assemblies, piecesOf } from "./pieces.ts";

/** Ends one call: all responses in order, or a failure. Only the first use counts. */
export interface Responder {
  ok(responses: readonly Uint8Array[], extras?: ReplyExtras): void;
  fail(failure: GrpcFailure): void;
}

/**
 * Answers one call through `respond`, now or later. May return what to run when the caller cancels
 * or goes away. Must not throw.
 */
export type StreamHandler = (call: WireCall, respond: Responder) => (() => void) | undefined;

/** Calls in flight on one stream before reading pauses. */
const INFLIGHT_MAX = 4096;
/** Bytes of their requests before reading pauses. */
const INFLIGHT_BYTES_MAX = 16 * 1024 * 1024;
/** Reply bytes that the peer has not taken before reading pauses. */
const UNSENT_BYTES_MAX = 16 * 1024 * 1024;
/** Bytes of requests whose last piece has not come; a stream with more is ended. */
const PARTIAL_BYTES_MAX = 2 * GRPC_MESSAGE_BYTES_MAX;
const NOTHING: Uint8Array = new Uint8Array(0);

/** Adds the service. */
export function addExchange(
  services: GrpcServices,
  service: "Link" | "DataStream",
  handler: StreamHandler,
): void {
  const { exchange } = (service === "Link" ? Link : DataStream).method;
  services.add(methodPath(exchange), (call) => new Exchange(call, handler));
}

/** One call, and the responder that its handler uses. */
class Running extends Timed implements Responder {
  readonly id: number;
  readonly bytes: number;
  readonly endsAtMs: number;
  cancel: (() => void) | undefined;
  hasEnded = false;
  readonly #exchange: Exchange;

  constructor(exchange: Exchange, { id, request, deadlineMs }: WireCall) {
    super();
    this.#exchange = exchange;
    this.id = id;
    this.bytes = request.byteLength;
    this.endsAtMs = performance.now() + deadlineMs;
  }

  ok(responses: readonly Uint8Array[], extras?: ReplyExtras): void {
    this.#exchange.answer(this, responses, extras);
  }

  fail(failure: GrpcFailure): void {
    this.#exchange.refuse(this, failure);
  }

  /** The caller has given up by its own deadline. */
  expire(): void {
    const text = "no answer in time";
    this.fail(new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", text));
    this.cancel?.();
  }
}

class Exchange implements CallListener {
  readonly #call: ServerCall;
  readonly #handler: StreamHandler;
  readonly #inflight = new Map<number, Running>();
  readonly #assemblies = new Assemblies(GRPC_MESSAGE_BYTES_MAX);
  #inflightBytes = 0;
  readonly #outbox: Outbox<WireReply>;
  #ended = false;
  #draining = false;
  #gone = false;
  #isHeld = false;
  #onDrained: () => void = () => undefined;

  constructor(call: ServerCall, handler: StreamHandler) {
    this.#call = call;
    this.#handler = handler;
    this.#outbox = new Outbox({
      encode: encodeReplies,
      sizeOf: replyBytes,
      onDrain: () => this.#afterProgress(),
    });
    this.#outbox.attach({
      write: (frame) => {
        call.write(joined(frame));
        return call.unsentBytes === 0;
      },
      once: (_event, listener) => (this.#onDrained = listener),
    });
  }

  end(): void {
    this.#ended = true;
    this.#afterProgress();
  }

  drained(): void {
    this.#onDrained();
  }

  /** Answers what is in flight, refuses what comes, and ends the stream after the last answer. */
  closing(): void {
    this.#draining = true;
    this.#ended = true;
    this.#afterProgress();
  }

  message(frame: Buffer): void {
    let calls: readonly WireCall[];
    try {
      calls = decodeCalls(frame);
    } catch (cause: unknown) {
      const text = `not a CallBatch: ${errorMessage(cause)}`;
      this.#end(new GrpcFailure(status.INVALID_ARGUMENT, "MALFORMED_BATCH", text));
      return;
    }
    for (const call of calls) {
      if (call.method === Method.CANCEL) this.#cancel(call.id);
      else this.#take(call);
    }
    if (this.#assemblies.bytes > PARTIAL_BYTES_MAX) {
      const text = "too many fragmented requests are in progress";
      this.#end(new GrpcFailure(status.RESOURCE_EXHAUSTED, "LINK_BUSY", text));
    }
    this.#pauseIfBusy();
  }

  #end(refusal: GrpcFailure): void {
    this.#call.fail(refusal);
    this.gone();
  }

  #take(call: WireCall): void {
    const assembled = this.#assemblies.take(call.id, call.request, call.partial === true);
    switch (assembled.kind) {
      case "partial":
        return;
      case "whole":
        this.#handle(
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

  #handle(call: WireCall): void {
    if (this.#inflight.has(call.id)) {
      const text = `call ${call.id} is in flight on this stream`;
      this.#reply(failureReply(call.id, new GrpcFailure(status.ALREADY_EXISTS, "CALL_ID", text)));
      return;
    }
    if (this.#draining) {
      this.#reply(failureReply(call.id, shuttingDown()));
      return;
    }
    const running = new Running(this, call);
    running.cancel = this.#handler(call, running);
    // Nearly all reads.
    if (running.hasEnded) return;
    this.#inflight.set(call.id, running);
    this.#inflightBytes += running.bytes;
    if (call.deadlineMs > 0) systemDeadlines.add(running);
  }

  /** What goes beside the responses goes with the last one. */
  answer(running: Running, responses: readonly Uint8Array[], extras?: ReplyExtras): void {
    if (!this.#finish(running)) return;
    const { id } = running;
    const last = responses.length - 1;
    for (let at = 0; at < last; at += 1) {
      this.#replyInPieces({ ...okReply(id, responses[at]), more: true });
    }
    this.#replyInPieces(okReply(id, responses[last], extras));
  }

  refuse(running: Running, failure: GrpcFailure): void {
    if (this.#finish(running)) this.#reply(failureReply(running.id, failure));
  }

  /** False if it has ended before. */
  #finish(running: Running): boolean {
    if (running.hasEnded) return false;
    running.hasEnded = true;
    systemDeadlines.delete(running);
    if (this.#inflight.delete(running.id)) this.#inflightBytes -= running.bytes;
    return true;
  }

  #replyInPieces(reply: WireReply): void {
    const pieces = piecesOf(reply.response);
    const last = pieces.length - 1;
    for (let at = 0; at < last; at += 1) {
      this.#reply({ ...okReply(reply.id, pieces[at]), more: true, partial: true });
    }
    this.#reply(last === 0 ? reply : { ...reply, response: pieces[last] ?? NOTHING });
  }

  #reply(reply: WireReply): void {
    if (!this.#gone) this.#outbox.add(reply);
  }

  #cancel(id: number): void {
    this.#assemblies.drop(id);
    const running = this.#inflight.get(id);
    if (running === undefined || !this.#finish(running)) return;
    running.cancel?.();
    this.#afterProgress();
  }

  #pauseIfBusy(): void {
    if (this.#isHeld || !this.#isBusy()) return;
    this.#isHeld = true;
    this.#call.hold();
  }

  #afterProgress(): void {
    if (this.#gone) return;
    if (this.#isHeld && !this.#isBusy()) {
      this.#isHeld = false;
      this.#call.release();
    }
    if (this.#ended && this.#inflight.size === 0 && this.#outbox.queuedBytes === 0) {
      this.#gone = true;
      this.#call.finish();
    }
  }

  #isBusy(): boolean {
    return (
      this.#inflight.size >= INFLIGHT_MAX ||
      this.#inflightBytes > INFLIGHT_BYTES_MAX ||
      this.#outbox.queuedBytes > UNSENT_BYTES_MAX
    );
  }

  gone(): void {
    if (this.#gone) return;
    this.#gone = true;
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

function okReply(id: number, response = NOTHING, extras?: ReplyExtras): ReplyDraft {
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
  return reply;
}
