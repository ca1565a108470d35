// The calls that a block device has accepted and not yet answered. Their age tells whether the
// device is waiting.
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";

import { NO_DATA } from "./block-request.ts";
import { RawstorError } from "./errors.ts";
import type { VolumeTime } from "./volume/ports.ts";

/** A device counts as waiting once a call is this old. */
const WAITING_AFTER_MS = 1_000;
/** Closing gives running calls this long to end. */
const CLOSE_GRACE_MS = 10_000;

/** Receives the result of a call. */
export type Completion = Pick<BlockRequest, "complete">;

/** An entry of a circular list of calls, oldest first. The list's head is an entry too. */
class Call implements Completion {
  readonly sinceMs: number;
  readonly #caller: Completion | undefined;
  readonly #onEnd: () => void;
  previous: Call = this;
  next: Call = this;

  constructor(sinceMs: number, caller: Completion | undefined, onEnd: () => void) {
    this.sinceMs = sinceMs;
    this.#caller = caller;
    this.#onEnd = onEnd;
  }

  complete(error: Error | undefined, data: Uint8Array): void {
    this.previous.next = this.next;
    this.next.previous = this.previous;
    this.#caller?.complete(error, data);
    this.#onEnd();
  }
}

/** Checks and tracks the calls of one device. */
export class RunningCalls {
  readonly #time: VolumeTime;
  readonly #head = new Call(Infinity, undefined, () => undefined);
  /** The calls of `close` that wait for the list to become empty. */
  readonly #closers: (() => void)[] = [];
  /** New calls are rejected with RAWSTOR_CLOSED. */
  isClosed = false;

  constructor(time: VolumeTime) {
    this.#time = time;
  }

  /** The age of the oldest call; undefined while calls are answered promptly. */
  get waitingForMs(): number | undefined {
    const forMs = this.#time.nowMs() - this.#head.next.sinceMs;
    return forMs >= WAITING_AFTER_MS ? forMs : undefined;
  }

  /**
   * Accepts a request if the device is open and the range lies within `sizeBytes`, and returns the
   * completion to use instead of its own. Otherwise fails the request and returns undefined.
   */
  accept(request: BlockRequest, sizeBytes: number): Completion | undefined {
    const refusal = this.#refusalOf(request.offset, request.lengthBytes, sizeBytes);
    if (refusal === undefined) return this.#add(request);
    request.complete(refusal, NO_DATA);
    return undefined;
  }

  /** Starts `call` if the device is open and the range lies within `sizeBytes`. */
  run<T>(
    range: { readonly offset: number; readonly lengthBytes: number; readonly sizeBytes: number },
    call: () => Promise<T>,
  ): Promise<T> {
    const refusal = this.#refusalOf(range.offset, range.lengthBytes, range.sizeBytes);
    if (refusal !== undefined) return Promise.reject(refusal);
    const running = call();
    const entry = this.#add(undefined);
    const over = (): void => entry.complete(undefined, NO_DATA);
    running.then(over, over);
    return running;
  }

  /** Refuses new calls and waits for the running ones. Calls `abort` if they take too long. */
  async close(abort: () => void): Promise<void> {
    this.isClosed = true;
    const cancel = this.#time.schedule(CLOSE_GRACE_MS, abort);
    await new Promise<void>((resolve) => {
      this.#closers.push(resolve);
      this.#onEnd();
    });
    cancel();
  }

  #refusalOf(offset: number, lengthBytes: number, sizeBytes: number): RawstorError | undefined {
    if (this.isClosed) return new RawstorError("RAWSTOR_CLOSED", "the device is closed");
    return rangeErrorOf(offset, lengthBytes, sizeBytes);
  }

  #add(caller: Completion | undefined): Call {
    const call = new Call(this.#time.nowMs(), caller, this.#onEnd);
    const head = this.#head;
    call.previous = head.previous;
    call.next = head;
    head.previous.next = call;
    head.previous = call;
    return call;
  }

  readonly #onEnd = (): void => {
    if (this.#closers.length === 0 || this.#head.next !== this.#head) return;
    for (const resolve of this.#closers.splice(0)) resolve();
  };
}

/** The error for a range that does not lie within a device of `sizeBytes`; undefined if it does. */
export function rangeErrorOf(
  offset: number,
  lengthBytes: number,
  sizeBytes: number,
): RawstorError | undefined {
  if (offset >= 0 && offset + lengthBytes <= sizeBytes) return undefined;
  const what = `${String(lengthBytes)} bytes at ${String(offset)}`;
  return new RawstorError(
    "RAWSTOR_NO_SPACE",
    `${what} reach beyond the end at ${String(sizeBytes)}`,
  );
}
