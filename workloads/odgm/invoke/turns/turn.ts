import {
  EXCLUSIVE_HEADER,
  lockNames,
  withLockName,
} from "#workloads/core/grid/call-metadata/index.ts";
import { withParent, type Parent } from "#workloads/core/grid/turns/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { DataCall } from "../../base/call.ts";
import { randomText } from "../../base/random-text.ts";

type Headers = DataCall["headers"];

/**
 * The maximum number of calls that share a turn at the same time. It stops a call that calls itself
 * endlessly.
 */
export const TOGETHER_MAX = 32;
const NAME_BYTES = 12;

interface TurnOptions {
  readonly self: Parent;
  readonly isReentrant: boolean;
  readonly admittedBy: string | undefined;
  /** Queues the call again, or returns the failure for its callers. */
  readonly onConflict: (failure: GrpcFailure) => GrpcFailure | undefined;
  readonly onOver: () => void;
}

/** One run of a call with exclusive access to its object, together with its reentrant calls. */
export class Turn {
  /** The turn as its nested calls name it. */
  readonly self: Parent;
  /** The durable call that holds the object, if it has given way to this one. */
  readonly admittedBy: string | undefined;
  /** Ends the run. The next call begins once no call shares the turn. May be called again. */
  readonly end: () => void;
  readonly #options: TurnOptions;
  /** The name of the lock: unguessable, and known only to the functions that the call reaches. */
  readonly #name = randomText(NAME_BYTES);
  /** The calls that have entered and not ended. */
  #running = 0;
  /** Set by `headers` for a Reentrant function. */
  #token: string | undefined;

  constructor(options: TurnOptions) {
    this.#options = options;
    this.self = options.self;
    this.admittedBy = options.admittedBy;
    this.end = this.enter();
  }

  /** The headers for the function, with this fencing token, the lock's name and the parent. */
  headers(headers: Headers, token: string): Headers {
    if (this.#options.isReentrant) this.#token = token;
    const locked = withLockName({ ...headers, [EXCLUSIVE_HEADER]: token }, this.#name);
    return withParent(locked, this.self, this.#name);
  }

  /**
   * Ends a run whose function has failed with this LOCK_CONFLICT. Returns the failure for its
   * callers, or undefined if the call restarts here: its `begin` or `refuse` is then called later.
   */
  giveWay(failure: GrpcFailure): GrpcFailure | undefined {
    const passed = this.isOver ? failure : this.#options.onConflict(failure);
    this.end();
    return passed;
  }

  /** Whether a call with these headers was made under this turn. */
  isOf(headers: Headers): boolean {
    return lockNames(headers).includes(this.#name);
  }

  /** The token for reentrant calls; undefined if none are allowed. */
  get token(): string | undefined {
    return this.#token;
  }

  /** Whether {@link TOGETHER_MAX} calls run. */
  get isFull(): boolean {
    return this.#running >= TOGETHER_MAX;
  }

  /** Whether the object is free for the next call. */
  get isOver(): boolean {
    return this.#running === 0;
  }

  /** Begins a call within this turn, and returns the function that ends it. */
  enter(): () => void {
    this.#running += 1;
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#running -= 1;
      if (this.#running === 0) this.#options.onOver();
    };
  }
}
