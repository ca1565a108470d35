import type { LookupFunction } from "node:net";

import { ByteBudget } from "../bytes/index.ts";
import { GrpcFailure, status } from "../grpc/index.ts";
import { LINE_MAX, WAITING_SHARE } from "./line.ts";
import { probe, PROBE_PAUSE_MS } from "./probe.ts";
import type { FunctionUse } from "./use.ts";

/** The same callback as `FunctionDone`. */
type Done = (result: Uint8Array | GrpcFailure, maybeSent: boolean, revision?: string) => void;

/** A call that may wait for its function's first pod. */
export interface PatientCall {
  readonly url: string;
  /**
   * The lookup for the address that the probe connects to. If undefined, the system's resolver is
   * used.
   */
  readonly lookup?: LookupFunction | undefined;
  /** Size of the request. */
  readonly bytes: number;
  /** The timeout for the wait and the answer together. */
  readonly timeoutMs: number;
  /** Makes one attempt, and returns a function that cancels it. */
  readonly send: (timeoutMs: number, done: Done) => () => void;
  /** Retires the connections to the function, which may lead to a terminating pod. */
  readonly disconnect: () => void;
  readonly done: Done;
}

/** Maximum bytes of waiting requests, for all functions together. */
export const WAITING_BYTES_MAX = 64 * 1024 * 1024;
/** A function keeps its pods for this long after an answer: half of the shortest idle time. */
const AWAKE_MS = 5_000;

interface Run {
  readonly call: PatientCall;
  readonly startedAtMs: number;
  isCancelled?: true;
  cancelAttempt?: () => void;
  /** Removes the call from the waiting room. Set only while the call waits. */
  leave?: (() => void) | undefined;
}

interface Queue {
  readonly runs: Set<Run>;
  readonly stopProbe: () => void;
}

/**
 * Calls of functions that scale to zero. Unless the function has just answered, its calls wait
 * until its Service accepts a new connection; one probe serves them all, and the wait is reported
 * to the operator. A call is retried only if it was not sent (`docs/design/nfr.md`).
 */
export class WaitingRoom {
  readonly #use: FunctionUse;
  readonly #budget = new ByteBudget(WAITING_BYTES_MAX);
  readonly #queues = new Map<string, Queue>();
  readonly #awakeUntilMs = new Map<string, number>();
  #isClosed = false;

  constructor(use: FunctionUse) {
    this.#use = use;
  }

  /** Starts a call, and returns a function that cancels it. */
  call(call: PatientCall): () => void {
    const run: Run = { call, startedAtMs: performance.now() };
    if (run.startedAtMs < (this.#awakeUntilMs.get(call.url) ?? 0)) this.#send(run);
    else this.#wait(run, 0);
    return () => {
      run.isCancelled = true;
      run.leave?.();
      run.cancelAttempt?.();
    };
  }

  /** Forgets the URLs whose time of counting as awake has expired. */
  sweep(nowMs: number): void {
    for (const [url, untilMs] of this.#awakeUntilMs) {
      if (untilMs < nowMs) this.#awakeUntilMs.delete(url);
    }
  }

  /** Closes the waiting room, which fails the waiting calls. */
  close(): void {
    this.#isClosed = true;
    for (const { runs } of this.#queues.values()) for (const run of runs) giveUp(run);
  }

  #send(run: Run): void {
    const { call, startedAtMs } = run;
    const leftMs = Math.max(1, startedAtMs + call.timeoutMs - performance.now());
    run.cancelAttempt = call.send(leftMs, (result, maybeSent, revision) => {
      if (!(result instanceof GrpcFailure)) {
        this.#awakeUntilMs.set(call.url, performance.now() + AWAKE_MS);
      } else if (result.status === status.UNAVAILABLE && !maybeSent) {
        this.#awakeUntilMs.delete(call.url);
        this.#wait(run, PROBE_PAUSE_MS);
        return;
      }
      call.done(result, maybeSent, revision);
    });
  }

  #wait(run: Run, delayMs: number): void {
    const { call, startedAtMs } = run;
    if (this.#isClosed) {
      giveUp(run);
      return;
    }
    const known = this.#queues.get(call.url);
    const release = (known?.runs.size ?? 0) < LINE_MAX ? this.#budget.take(call.bytes) : undefined;
    if (release === undefined) {
      // A refused call wakes the function too, so that its retry finds a pod.
      this.#use.begin(call.url);
      this.#use.end(call.url);
      const text = "too many calls wait for functions that are scaled to zero; retry later";
      call.done(new GrpcFailure(status.RESOURCE_EXHAUSTED, "OVERLOADED", text), false);
      return;
    }
    const queue = known ?? this.#open(call, delayMs);
    const leftMs = startedAtMs + call.timeoutMs * WAITING_SHARE - performance.now();
    const timer = setTimeout(() => giveUp(run), Math.max(1, leftMs));
    queue.runs.add(run);
    run.leave = () => {
      run.leave = undefined;
      clearTimeout(timer);
      release();
      queue.runs.delete(run);
      if (queue.runs.size > 0) return;
      queue.stopProbe();
      this.#queues.delete(call.url);
      this.#use.end(call.url);
    };
  }

  #open({ url, lookup, disconnect }: PatientCall, delayMs: number): Queue {
    const runs = new Set<Run>();
    const stopProbe = probe({ url, lookup }, delayMs, () => {
      disconnect();
      const waiting = [...runs];
      for (const run of waiting) run.leave?.();
      for (const run of waiting) if (run.isCancelled !== true) this.#send(run);
    });
    const queue = { runs, stopProbe };
    this.#queues.set(url, queue);
    this.#use.beginWait(url);
    return queue;
  }
}

function giveUp({ call, leave }: Run): void {
  leave?.();
  const text = "the function scales to zero and no pod became ready in time; check its status";
  call.done(new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", text), false);
}
