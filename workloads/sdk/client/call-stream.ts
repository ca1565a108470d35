// Follows one call: reads its chunks and its result, and resumes after a lost connection with the
// same idempotency key and the id of the last event.
import type { EventSourceMessage } from "eventsource-parser";

import { afterReset, type Reset } from "#api/workload/oaas/calls/streams.ts";

import type { LastingRequest } from "./call.ts";
import { faultInDoubt, interruptCall, isTemporary, randomKey, withKey } from "./call.ts";
import { CallError, faultOf, networkFault, type Fault } from "./errors.ts";
import { EVENT_STREAM, eventsOf } from "./events.ts";
import { parseTyped, type Gateway } from "./gateway.ts";
import { pause } from "./pause.ts";
import type { CallOptions, CallStream, StreamOptions } from "./remote.ts";

interface Chunk {
  readonly step: string;
  readonly value: unknown;
}

/** How a connection has ended. */
type End = { readonly result: unknown } | { readonly fault: Fault };

/** One call and its chunks. The call starts when the stream is first read. */
export class FollowedCall implements CallStream<unknown, unknown> {
  readonly id: string;
  readonly #gateway: Gateway;
  readonly #request: LastingRequest;
  readonly #options: StreamOptions<unknown>;
  /** The chunks that are not withdrawn. They are kept only for `onReset`. */
  #chunks: Chunk[] = [];
  #cursor = "";
  /** Set once the call may have begun, and whenever a connection has brought an event. */
  #mayHaveRun = false;
  #hasProgress = false;
  /** True from the first read until an event shows that the call has begun, or the read ends. */
  #isStarting = false;
  /** Set when the call has succeeded. */
  #end: { readonly result: unknown } | undefined;

  constructor(gateway: Gateway, request: LastingRequest, options: StreamOptions<unknown>) {
    this.id = options.idempotencyKey ?? randomKey();
    this.#gateway = gateway;
    this.#request = request;
    this.#options = options;
  }

  [Symbol.asyncIterator](): AsyncGenerator<unknown, void> {
    return this.#follow(true);
  }

  async result(): Promise<unknown> {
    await this.#follow(false).next();
    return this.#end?.result;
  }

  async interrupt({ signal }: Pick<CallOptions, "signal"> = {}): Promise<void> {
    for (let retries = 0; ; retries += 1) {
      // This request can overtake the one that starts the call.
      const mayBeEarly = this.#isStarting;
      try {
        return await interruptCall(this.#gateway, this.#request, this.id, signal);
      } catch (cause: unknown) {
        if (!(mayBeEarly && cause instanceof CallError && cause.code === "NO_CALL")) throw cause;
      }
      await pause(retries, 0, signal);
    }
  }

  /** Reads until the result, and yields the chunks if they are wanted. */
  async *#follow(wantsChunks: boolean): AsyncGenerator<unknown, void> {
    this.#isStarting = this.#cursor === "";
    try {
      yield* this.#withRetries(wantsChunks);
    } finally {
      this.#isStarting = false;
    }
  }

  async *#withRetries(wantsChunks: boolean): AsyncGenerator<unknown, void> {
    const { signal } = this.#options;
    const { retryMs, canRenew } = this.#gateway;
    let [retries, endMs, mayRenew] = [0, Infinity, canRenew];
    while (this.#end === undefined) {
      signal?.throwIfAborted();
      this.#hasProgress = false;
      const end = yield* this.#connect(wantsChunks);
      if ("result" in end) {
        this.#end = end;
        return;
      }
      signal?.throwIfAborted();
      const { fault } = end;
      if (this.#hasProgress) [retries, endMs, mayRenew] = [0, Infinity, canRenew];
      endMs = Math.min(endMs, performance.now() + retryMs);
      const isOver = performance.now() + (fault.retryAfterMs ?? 0) >= endMs;
      if (fault.status === 401 ? !mayRenew : isOver || !isTemporary(fault)) {
        throw new CallError(this.#mayHaveRun ? faultInDoubt(fault) : fault, this.id);
      }
      mayRenew &&= fault.status !== 401;
      this.#mayHaveRun ||= faultInDoubt(fault) === fault;
      await pause(retries++, fault.retryAfterMs, signal);
    }
  }

  async *#connect(wantsChunks: boolean): AsyncGenerator<unknown, End> {
    const gateway = this.#gateway;
    const { signal } = this.#options;
    const resuming = this.#cursor === "" ? {} : { "last-event-id": this.#cursor };
    const own = { ...this.#request.headers, ...resuming, accept: EVENT_STREAM };
    const request = withKey({ ...this.#request, headers: own }, this.id);
    const closing = new AbortController();
    const close = (): void => closing.abort();
    signal?.addEventListener("abort", close);
    try {
      const headers = await gateway.authorize(request);
      const batches = eventsOf(gateway.send(request, headers, closing.signal), closing);
      const lost = (cause: unknown): Fault => networkFault(gateway.url, cause);
      for (;;) {
        const next = await batches
          .next()
          .catch((cause: unknown) => ({ done: true as const, value: lost(cause) }));
        if (next.done === true) return { fault: next.value ?? lost("the stream has ended early") };
        this.#mayHaveRun = true;
        // A gateway that only reports an error has made no progress.
        this.#hasProgress ||= next.value[0]?.event !== "error";
        const end = yield* this.#read(next.value, wantsChunks);
        if (end !== undefined) return end;
      }
    } finally {
      signal?.removeEventListener("abort", close);
      close();
    }
  }

  *#read(
    events: readonly EventSourceMessage[],
    wantsChunks: boolean,
  ): Generator<unknown, End | undefined> {
    for (const { event, id, data } of events) {
      if (event === "result") return { result: parseTyped(data) };
      if (event === "error") return { fault: faultOfEvent(data) };
      this.#cursor = id ?? this.#cursor;
      this.#isStarting = false;
      if (!wantsChunks) continue;
      if (event === "reset" || event === "gap") this.#reset(event, data);
      if (event !== "chunk") continue;
      const chunk = { step: (JSON.parse(data) as Chunk).step, value: parseTyped(data) };
      if (this.#options.onReset !== undefined) this.#chunks.push(chunk);
      yield chunk.value;
    }
    return undefined;
  }

  #reset(event: "reset" | "gap", data: string): void {
    const { onReset } = this.#options;
    if (onReset === undefined) {
      const message =
        "chunks were withdrawn or lost, and the call goes on: give the option onReset";
      throw new CallError({ status: 200, code: "STREAM_RESET", message }, this.id);
    }
    this.#chunks = event === "gap" ? [] : afterReset(this.#chunks, JSON.parse(data) as Reset);
    onReset(this.#chunks.map(({ value }) => value));
  }
}

/** Reads an `error` event like the response that a plain call would have got. */
function faultOfEvent(data: string): Fault {
  const {
    status,
    code,
    message,
    retry_after: seconds,
    headers,
  } = JSON.parse(data) as Fault & {
    readonly retry_after?: number;
    readonly headers?: Readonly<Record<string, string>>;
  };
  const retry = seconds === undefined ? {} : { "retry-after": String(seconds) };
  const all = new Headers({ ...headers, ...retry, "x-oprc-status": code });
  return faultOf({ status, headers: all }, message);
}
