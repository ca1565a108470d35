// The requests that a FUSE server has handed to its device. Each occupies a slot, which is the
// device's request object and is reused afterwards. One timer watches the deadlines of all slots.
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";
import { NO_DATA } from "#workloads/rawstor/index.ts";

/** Gets the result of a slot's request. The slot keeps its fields until this returns. */
export type OnResult = (slot: Slot, error: Error | undefined, data: Uint8Array) => void;

/** FUSE's names of the operations, for messages. */
export const OPERATION_NAMES = {
  read: "read",
  write: "write",
  discard: "zero",
  flush: "sync",
} as const;

/** One request of the kernel. The server fills in the fields after {@link RequestSlots.take}. */
export class Slot implements BlockRequest {
  kind: BlockRequest["kind"] = "flush";
  offset = 0;
  lengthBytes = 0;
  data = NO_DATA;
  readonly isSync = false;
  unique = 0n;
  /**
   * The request's deadline. It is Infinity while the slot is free or requests have no time limit.
   */
  deadlineAtMs = Infinity;
  /**
   * Set when the request has timed out. The device still refers to the slot, so it is never reused,
   * and its late result is dropped.
   */
  isAbandoned = false;
  readonly #onComplete: OnResult;

  constructor(onComplete: OnResult) {
    this.#onComplete = onComplete;
  }

  complete(error: Error | undefined, data: Uint8Array): void {
    if (!this.isAbandoned) this.#onComplete(this, error, data);
  }
}

/** A pool with as many slots as the highest number of requests that have run at a time. */
export class RequestSlots {
  readonly #requestMs: number | undefined;
  readonly #onResult: OnResult;
  /** All slots that are not abandoned. */
  readonly #slots = new Set<Slot>();
  readonly #free: Slot[] = [];
  /** While a request has a deadline, this timer is set and fires no later than the earliest one. */
  #timer: NodeJS.Timeout | undefined;

  /** A request that takes longer than `requestMs` gets an error as its result. */
  constructor(requestMs: number | undefined, onResult: OnResult) {
    this.#requestMs = requestMs;
    this.#onResult = onResult;
  }

  /** Occupies a slot until its `complete` is called, and starts its time limit. */
  take(): Slot {
    const slot = this.#free.pop() ?? this.#add();
    if (this.#requestMs !== undefined) {
      slot.deadlineAtMs = performance.now() + this.#requestMs;
      this.#timer ??= setTimeout(this.#expire, this.#requestMs);
    }
    return slot;
  }

  /** Stops the timer, which would keep the process alive. No request may be running. */
  close(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #add(): Slot {
    const slot = new Slot(this.#onComplete);
    this.#slots.add(slot);
    return slot;
  }

  readonly #onComplete: OnResult = (slot, error, data) => {
    slot.deadlineAtMs = Infinity;
    this.#onResult(slot, error, data);
    slot.data = NO_DATA;
    this.#free.push(slot);
  };

  readonly #expire = (): void => {
    const nowMs = performance.now();
    for (const slot of this.#slots) {
      if (slot.deadlineAtMs > nowMs) continue;
      slot.isAbandoned = true;
      this.#slots.delete(slot);
      const name = OPERATION_NAMES[slot.kind];
      const message = `${name} took longer than ${String(this.#requestMs)} ms`;
      this.#onResult(slot, new Error(message), NO_DATA);
    }
    const nextMs = Math.min(...[...this.#slots].map(({ deadlineAtMs }) => deadlineAtMs));
    this.#timer = nextMs === Infinity ? undefined : setTimeout(this.#expire, nextMs - nowMs);
  };
}
