// One client's stream of a call: the chunks that the method emits, and then its result.
//
// The call is an ordinary keyed call, and a long poll beside it collects the chunks from the
// leader. If the call outlasts its request, as a workflow does, the poll also waits for its end,
// and the call is then repeated to get the stored result. A page is taken only when the client has
// read the last one, so the gateway buffers at most one.
//
// The stream takes part in its partition's shared poll. It polls alone for its last chunks and
// whenever the shared poll cannot serve it, so only its own poll has to handle faults.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage, type CancelTimer } from "#api/base/index.ts";
import type { ReadStreamResponse } from "#api/gen/oaas-steps_pb.ts";
import { ReadStreamRequestSchema, ReadStreamResponseSchema } from "#api/gen/oaas-steps_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { InvocationResponse } from "#api/gen/oprc-invoke_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { STREAM_POLL_MS } from "#api/workload/oaas/calls/streams.ts";
import { LOST_STREAM, type StreamEvent } from "#workloads/core/grid/streams/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import { restFault, restFromCall, resultHeaders } from "#workloads/core/net/rest/index.ts";
import { scopedKey } from "#workloads/platform/hash/index.ts";

import type { Admission } from "../access/guard.ts";
import { TOKEN_EXPIRED } from "../access/outside-call.ts";
import { isAcceptance } from "../calls/acceptance.ts";
import type { CallHead, CallSink, GatewayCall } from "../calls/call.ts";
import type { ResponseStream } from "../serve/exchange.ts";
import {
  errorEvent,
  failureOf,
  failureOfResponse,
  HEARTBEAT,
  jsonLine,
  mayPass,
  resultDataOf,
} from "./outcomes.ts";
import type { Failure, WatchClient, WatchHost } from "./parts.ts";
import type { SharedPolls } from "./shared-polls.ts";
import { HEARTBEAT_MS, RECHECK_MS, UNREAD_MS_MAX } from "./watcher.ts";

const POLL_AGAIN_MS = 250;
/** The time in which the last chunks must come, before the result is sent without them. */
const LAST_POLL_MS = 2_000;
const CURSOR = /^[\w.]{0,64}$/;
/** The heartbeat of a call that may not be stored yet. */
const CALLING = Buffer.from(": calling\n\n");

type Page = Pick<ReadStreamResponse, "events" | "hasEnded">;

/** A request for the stream of a call. */
export interface StreamRequest {
  readonly head: CallHead;
  readonly call: GatewayCall;
  /** The call's idempotency key, as its client knows it. */
  readonly key: string;
  /** The id of the last event that the client has seen; empty for a new stream. */
  readonly cursor: string;
}

/** The dependencies of a stream. */
export interface StreamHost extends WatchHost {
  readonly shared: SharedPolls;
}

/** One stream, from its request to its last event. */
export class CallStream {
  readonly #host: StreamHost;
  readonly #client: WatchClient;
  readonly #request: StreamRequest;
  readonly #onEnded: () => void;
  #cursor: string;
  /**
   * - calling: the request of the call is open.
   * - stored: the member has answered that the call goes on.
   * - a response: the call has ended, and only its last chunks are missing.
   * - ended: the stream is closed.
   */
  #state: "calling" | "stored" | InvocationResponse | "ended" = "calling";
  /**
   * The response stream, which is opened by the first event. A failure before it is a plain error.
   */
  #stream: ResponseStream | undefined;
  #writtenAtMs: number;
  /** When the permission is checked again; Infinity while a check is running. */
  #checkAtMs: number;
  #cancelCall: CancelTimer | undefined;
  /**
   * Leaves the shared poll, or cancels the own one or the pause before it. Undefined while the
   * stream waits for a busy client.
   */
  #cancelPoll: CancelTimer | undefined;

  constructor(host: StreamHost, client: WatchClient, request: StreamRequest, onEnded: () => void) {
    this.#host = host;
    this.#client = client;
    this.#request = request;
    this.#onEnded = onEnded;
    this.#cursor = CURSOR.test(request.cursor) ? request.cursor : "unknown";
    this.#writtenAtMs = host.clock.monotonicMs();
    this.#checkAtMs = this.#writtenAtMs + RECHECK_MS;
  }

  start(): void {
    this.#call();
    if (this.#state === "calling") this.#poll();
  }

  /** Applies the timeouts, and checks the permission if that is due. */
  tick(nowMs: number): void {
    const { calls, clock } = this.#host;
    const { head, call } = this.#request;
    const quietMs = nowMs - this.#writtenAtMs;
    const isBusy = this.#stream?.isBusy === true;
    if (clock.nowMs() >= (call.pass?.outside?.expiresAtMs ?? Infinity)) this.#refuse(TOKEN_EXPIRED);
    else if (isBusy && quietMs >= UNREAD_MS_MAX && this.#end()) this.#stream?.abort();
    else if (!isBusy && quietMs >= HEARTBEAT_MS) {
      this.#write(this.#state === "calling" ? CALLING : HEARTBEAT);
    }
    if (this.#state === "ended" || nowMs < this.#checkAtMs) return;
    this.#checkAtMs = Infinity;
    const onChecked = (admission: Admission): void => {
      if (admission.kind === "refused") this.#refuse(admission.fault);
      this.#checkAtMs = clock.monotonicMs() + RECHECK_MS;
    };
    void Promise.resolve(calls.admit({ ...head, isRecheck: true })).then(onChecked);
  }

  /** Signals that the client has disconnected. A call that has begun goes on. */
  leave(): void {
    this.#end();
  }

  /** Ends the stream with a fault after which the client reconnects. */
  shutDown(refusal: CallFault): void {
    this.#refuse(refusal);
  }

  #call(): void {
    this.#state = "calling";
    this.#cancelCall = this.#host.calls.call(
      this.#request.call,
      this.#sinkOf((bytes) => this.#onAnswer(fromBinary(InvocationResponseSchema, bytes))),
    );
  }

  #onAnswer(response: InvocationResponse): void {
    this.#state = isAcceptance(response) ? "stored" : response;
    // An empty comment tells the client that its call is stored.
    if (this.#state === "stored") this.#write(HEARTBEAT);
    this.#cancelPoll?.();
    this.#poll();
  }

  #poll(mayShare = true): void {
    this.#cancelPoll = undefined;
    if (this.#state === "ended" || this.#stream?.isBusy === true) return;
    const { call, key } = this.#request;
    const { cls, namespace, partition, object, pass } = call;
    const waits = typeof this.#state === "string";
    const message = create(ReadStreamRequestSchema, {
      clsId: cls,
      partitionId: partition ?? 0,
      objectId: object,
      invocationId: pass?.outside === undefined ? key : scopedKey(pass.outside, key),
      fnId: call.fn,
      cursor: this.#cursor,
      waits,
      awaitsEnd: this.#state === "stored",
    });
    const method = Method.READ_STREAM;
    const subject = { method, cls, namespace, partition, zeroIsNone: false, object, fn: "" };
    if (waits && mayShare) {
      this.#cancelPoll = this.#host.shared.join(subject, message, {
        page: (page) => this.#guarded(() => this.#onSharedPage(page)),
        pollAlone: () => this.#poll(false),
      });
      if (this.#cancelPoll !== undefined) return;
    }
    const request = toBinary(ReadStreamRequestSchema, message);
    const timeoutMs = waits ? 2 * STREAM_POLL_MS : LAST_POLL_MS;
    const sink = this.#sinkOf((bytes) => this.#onPage(fromBinary(ReadStreamResponseSchema, bytes)));
    const fail = (fault: CallFault): void => this.#onPollFailed(fault);
    const cancel = this.#host.calls.callForItself(
      { ...subject, request, timeoutMs },
      { reply: sink.reply, fail },
    );
    // After a synchronous failure, the pause before the next poll is already set.
    this.#cancelPoll ??= cancel;
  }

  /** A busy client's page is dropped. The stream joins again when the client has drained. */
  #onSharedPage(page: Page): void {
    const isBusy = this.#stream?.isBusy === true;
    if (!isBusy && page.events.length > 0) {
      this.#send(page.events);
      return;
    }
    this.#cancelPoll?.();
    this.#cancelPoll = undefined;
    if (!isBusy) this.#onPage(page);
  }

  #onPage({ events, hasEnded }: Page): void {
    const state = this.#state;
    if (events.length > 0) this.#send(events);
    else if (typeof state !== "string") this.#finish(state);
    else if (hasEnded && state === "stored") this.#call();
    this.#poll();
  }

  #onPollFailed(fault: CallFault): void {
    const state = this.#state;
    if (typeof state !== "string") {
      if (this.#cursor !== "") this.#send([LOST_STREAM]);
      this.#finish(state);
    } else if (state === "stored" && !mayPass(fault) && fault.reason !== "WRONG_PARTITION") {
      this.#refuse(fault);
    } else this.#cancelPoll = this.#host.timers.schedule(POLL_AGAIN_MS, () => this.#poll());
  }

  #send(events: readonly StreamEvent[]): void {
    const texts = events.map(
      ({ kind, cursor, data }) => `event: ${kind}\nid: ${cursor}\ndata: ${jsonLine(data)}\n\n`,
    );
    this.#cursor = events.at(-1)?.cursor ?? this.#cursor;
    this.#write(Buffer.from(texts.join("")));
  }

  #finish(response: InvocationResponse): void {
    if (response.status !== ResponseStatus.OKAY) {
      this.#fail(failureOfResponse(response));
      return;
    }
    this.#write(Buffer.from(`event: result\ndata: ${resultDataOf(response)}\n\n`));
    if (this.#end()) this.#stream?.end();
  }

  #write(bytes: Uint8Array): void {
    if (this.#state === "ended") return;
    this.#stream ??= this.#client.open(() => {
      if (this.#cancelPoll === undefined) this.#poll();
    });
    this.#writtenAtMs = this.#host.clock.monotonicMs();
    if (this.#stream === undefined) this.#end();
    else this.#stream.write(bytes);
  }

  /** Returns a sink that ends the stream if the call fails or its answer cannot be read. */
  #sinkOf(use: (bytes: Uint8Array) => void): { [Name in keyof CallSink]: CallSink[Name] } {
    const reply = (bytes: Uint8Array): void => this.#guarded(() => use(bytes));
    return { reply, fail: (fault) => this.#fail(failureOf(restFromCall(fault))) };
  }

  #guarded(useAnswer: () => void): void {
    try {
      useAnswer();
    } catch (cause: unknown) {
      const message = `the answer cannot be streamed: ${errorMessage(cause)}`;
      this.#fail(failureOf(restFault(502, "DECODE_ERROR", message)));
    }
  }

  #refuse(fault: CallFault): void {
    this.#fail(failureOf(restFromCall(this.#host.calls.shownTo(this.#request.call, fault))));
  }

  /** The event has the fields that a plain error has as headers. */
  #fail(failure: Failure): void {
    const { fault, response } = failure;
    if (!this.#end()) return;
    const headers = response && resultHeaders(response.headers);
    const details = { retry_after: fault.retryAfterSeconds, headers };
    if (this.#stream === undefined) this.#client.refuse(failure);
    else this.#stream.end(errorEvent(fault, details));
  }

  /** Ends the stream. Returns false if it had already ended. */
  #end(): boolean {
    if (this.#state === "ended") return false;
    this.#state = "ended";
    this.#cancelCall?.();
    this.#cancelPoll?.();
    this.#onEnded();
    return true;
  }
}
