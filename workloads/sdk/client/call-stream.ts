// Follows one call: reads its chunks and its result, and resumes after a lost connection with the
// same idempotency key and the id of the last event.
import type { EventSourceMessage } from "eventsource-parser";

import { afterReset, type Reset } from "#api/workload/oaas/calls/streams.ts";

import { isTemporary, withRetries } from "./attempts.ts";
import { interruptCall, randomKey, resultPathOf, withKey, type LastingRequest } from "./call.ts";
import { CallError, faultOf, type Fault } from "./errors.ts";
import { valuesOf } from "./events.ts";
import { parseTyped, resumed, type Gateway } from "./gateway.ts";
import { pause } from "./pause.ts";
import { FORGOTTEN, Recovery } from "./recovery.ts";
import type { CallOptions, CallStream, StreamOptions } from "./remote.ts";

interface Chunk {
  readonly step: string;
  readonly value: unknown;
}

/** How a connection has ended. */
type End = { readonly result: unknown } | Fault;

/** One call and its chunks. The call starts when the stream is first read. */
export class FollowedCall implements CallStream<unknown, unknown> {
  readonly id: string;
  readonly #gateway: Gateway;
  readonly #request: LastingRequest;
  readonly #options: StreamOptions<unknown>;
  /** The chunks that are not withdrawn. They are kept only for `onReset`. */
  #chunks: Chunk[] = [];
  #cursor = "";
  /** That of the newest read. The next one continues it, so the call keeps its caller. */
  #recovery: Recovery;
  /** Set once the method runs, or the call is stored. */
  #hasBegun = false;
  /** True from the first read until an event shows that the call has begun, or the read ends. */
  #isStarting = false;
  /** Set when the call has succeeded. */
  #end: { readonly result: unknown } | undefined;

  constructor(gateway: Gateway, request: LastingRequest, options: StreamOptions<unknown>) {
    this.id = options.idempotencyKey ?? randomKey();
    this.#gateway = gateway;
    this.#request = request;
    this.#options = options;
    this.#recovery = new Recovery(gateway.session, { signal: options.signal });
    this.#recovery.key = this.id;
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
    const [gateway, recovery] = [this.#gateway, (this.#recovery = this.#recovery.fork())];
    const { retryMs } = gateway.session;
    this.#isStarting = this.#cursor === "";
    if (!this.#hasBegun) recovery.enter(this.#request.objectPath);
    try {
      while (this.#end === undefined) {
        const { signal } = recovery.begin();
        const request = withKey(resumed(this.#request, this.#cursor), this.id);
        const end = yield* valuesOf(gateway, request, { recovery, signal }, (events) =>
          this.#read(events, wantsChunks, recovery),
        );
        if ("result" in end) {
          this.#end = end;
          return;
        }
        if (end === FORGOTTEN) {
          await this.#confirmKey(recovery);
          continue;
        }
        const isOffline = this.#hasBegun && end.status === 0 && retryMs > 0;
        const goesOn = await recovery.retry(
          end,
          isTemporary(end),
          signal,
          isOffline ? Infinity : retryMs,
        );
        signal.throwIfAborted();
        if (!goesOn) throw recovery.errorOf(end);
      }
    } finally {
      this.#isStarting = false;
      recovery.end();
    }
  }

  /** Throws unless the data pod still knows the call, so that resuming does not run it again. */
  async #confirmKey(recovery: Recovery): Promise<void> {
    const path = resultPathOf(this.#request, this.id);
    const request = { method: "GET", path, headers: {} } as const;
    const outcome = await withRetries(this.#gateway, request, recovery, Infinity);
    if (outcome.kind === "fault") throw recovery.errorOf(outcome.fault);
  }

  *#read(
    events: readonly EventSourceMessage[],
    wantsChunks: boolean,
    recovery: Recovery,
  ): Generator<unknown, End | undefined> {
    recovery.mayHaveRun = true;
    // A gateway that only reports an error has made no progress.
    if (events[0]?.event !== "error") recovery.progress();
    // An empty comment, which is no event, says that the call is stored.
    if (
      events.length === 0 ||
      events.some(({ event }) => event !== "error" && event !== "calling")
    ) {
      this.#hasBegun = true;
      recovery.leave();
    }
    for (const { event, id, data } of events) {
      if (event === "calling") continue;
      if (event === "result") return { result: parseTyped(data) };
      if (event === "error") return faultOfEvent(data);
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
