// Holds back the calls for which the runners of a URL have no time yet.
//
// A runner has one thread. Calls beyond its capacity would queue in its socket, where nothing can
// withdraw them, and it would work for callers that have left long ago. So it announces a window:
// the number of calls that may be on their way to its event loop. Calls that it has read no longer
// count, so methods that wait are not limited, and calls cannot deadlock on the window.
import { WINDOW_HEADER } from "#api/workload/oaas/programs/function.ts";
import { fieldOf } from "#workloads/core/net/http2/index.ts";

import { GrpcFailure, status, type ClientConnection } from "../grpc/index.ts";
import { PING_MS, type Liveness } from "./liveness.ts";
import type { Place } from "./places.ts";
import { WindowQueue, type Queued } from "./window-queue.ts";

/** Interval at which a full window is checked for connections that have ended or are blocked. */
const LOOK_MS = 100;
/** A call leaves the queue this much before its deadline, so that its caller learns the reason. */
const MARGIN = { share: 0.1, maxMs: 250 };

/** Lets a call keep its age in the queue, and tells its owner whether it waits. */
export interface Ticket {
  /** When the call arrived, on the clock of `performance.now()`. */
  readonly sinceMs: number;
  /** While it is true, cancelling the call keeps the function from running. */
  isQueued: boolean;
  /** Sends the call at once if it waits. */
  hurry?: () => void;
  /** Takes the call out of the queue if newer calls keep going first. It must then be cancelled. */
  stepBack?: () => boolean;
}

/** The parts of a call that its wait depends on. */
export interface WindowRequest {
  readonly timeoutMs: number;
  /** Given if the call may wait for a runner's window; see {@link Queued.lane}. */
  readonly lane?: string | undefined;
  readonly ticket?: Ticket | undefined;
  /** Called if the call is cancelled or runs out of time after it has waited for long. */
  readonly onShed?: () => void;
}

interface WindowCall extends Queued {
  readonly begin: () => void;
  readonly refuse: (failure: GrpcFailure) => void;
}

/** The connections of one URL. */
export interface WindowUpstream {
  readonly places: readonly Place[];
  readonly liveness: Pick<Liveness, "isBlocked">;
}

/** The window of one URL, and the queue before it. */
export class Window {
  readonly #upstream: () => WindowUpstream;
  readonly #onWait: () => () => void;
  readonly #queue = new WindowQueue<WindowCall>();
  /** The window of one process, from the latest answer. A server that names none has no limit. */
  #size = Infinity;
  /** Runs while calls wait. Set by `wait`, and reset by `#advance`. */
  #timer: NodeJS.Timeout | undefined;

  /** `onWait` is called for each call that waits, and its result when that wait has ended. */
  constructor(upstream: () => WindowUpstream, onWait: () => () => void) {
    this.#onWait = onWait;
    this.#upstream = upstream;
  }

  /** The number of calls that wait. */
  get waiting(): number {
    return this.#queue.size;
  }

  /** Whether a call may be sent at once. `inflight` calls of the URL have not ended. */
  isOpen(inflight: number): boolean {
    return this.#queue.size === 0 && (inflight < this.#size || this.#room() > 0);
  }

  /** Called when the server has answered a call on this connection. */
  noteAnswer({ lastHead }: ClientConnection): void {
    this.#size = Math.max(1, Number(fieldOf(lastHead, WINDOW_HEADER)) || Infinity);
  }

  /**
   * Queues a call, and returns a function that cancels it. Later either `begin` gets the time that
   * is left and returns such a function, or `refuse` gets the reason why the call is not sent.
   */
  wait(
    asked: WindowRequest & Pick<Queued, "lane">,
    begin: (timeoutMs: number) => () => void,
    refuse: (failure: GrpcFailure) => void,
  ): () => void {
    const nowMs = performance.now();
    const { lane, timeoutMs, ticket = { sinceMs: nowMs, isQueued: true } } = asked;
    let endWait: (() => void) | undefined = this.#onWait();
    const stopWaiting = (): void => {
      ticket.isQueued = false;
      clearTimeout(timer);
      endWait?.();
      endWait = undefined;
    };
    const leave = (): void => {
      stopWaiting();
      if (this.#queue.withdraw(call, performance.now())) asked.onShed?.();
    };
    let cancel = leave;
    const call: WindowCall = {
      lane,
      sinceMs: ticket.sinceMs,
      begin: () => {
        stopWaiting();
        cancel = begin(Math.max(1, nowMs + timeoutMs - performance.now()));
      },
      refuse: (failure) => {
        leave();
        refuse(failure);
      },
    };
    const waitMs = timeoutMs - Math.min(timeoutMs * MARGIN.share, MARGIN.maxMs);
    const timer = setTimeout(() => call.refuse(tooBusy()), waitMs);
    ticket.isQueued = true;
    ticket.hurry = () => {
      if (this.#queue.remove(call)) call.begin();
    };
    ticket.stepBack = () => this.#queue.withdrawIfPassedOver(call, performance.now());
    this.#queue.add(call, nowMs);
    if (this.#timer === undefined) this.#askForRoom();
    this.#timer ??= setInterval(this.#advance, LOOK_MS);
    return () => cancel();
  }

  /** Refuses the calls that wait. */
  close(): void {
    const failure = new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", "shutting down");
    while (this.#queue.size > 0) this.#queue.take(0)?.refuse(failure);
    this.#advance();
  }

  readonly #advance = (): void => {
    const nowMs = performance.now();
    for (let room = this.#room(); room > 0 && this.#queue.size > 0; room -= 1) {
      this.#queue.take(nowMs)?.begin();
    }
    if (this.#queue.size > 0) this.#askForRoom();
    else {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  };

  #askForRoom(): void {
    for (const { connection } of this.#upstream().places) {
      if (connection.unread > 0) connection.confirmReads(this.#advance);
    }
  }

  /** The calls at a blocked process do not count, or they would keep the pool from other pods. */
  #room(): number {
    const { places, liveness } = this.#upstream();
    let [processes, unread] = [0, 0];
    for (const { connection, process, isSpare } of places) {
      const isBlocked = liveness.isBlocked && connection.isReady && connection.silentMs >= PING_MS;
      if (isBlocked || !connection.isOpen) continue;
      unread += connection.unread;
      if (process !== undefined && !isSpare) processes += 1;
    }
    return this.#size * Math.max(1, processes) - unread;
  }
}

function tooBusy(): GrpcFailure {
  const text = "the pods of this function had no time for the call, which has not run";
  return new GrpcFailure(status.RESOURCE_EXHAUSTED, "FUNCTION_BUSY", text);
}
