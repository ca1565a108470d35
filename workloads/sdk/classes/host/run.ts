// One run of a method: its time limit, and how the host abandons it.
//
// JavaScript cannot stop a running function. So the requests of an abandoned run never settle: its
// code neither continues nor compensates for a request that may have taken effect.
import { setMaxListeners } from "node:events";

import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import { HELD_UP_SHARE } from "#api/workload/oaas/calls/suspects.ts";

import { FunctionError, notNow, ObjectError } from "../../errors.ts";
import { timeoutOf } from "../api/decorators.ts";
import { heldUpMsOf, ownNowMs, startCallTimer } from "./call-timer.ts";
import { messageOf } from "./error-codec.ts";
import type { MethodCall } from "./method-call.ts";
import { heldBack, isDelayed } from "./nested/crashes.ts";
import type { QueryLog } from "./query-log.ts";
import { Waits } from "./waits.ts";

/** Unwinds a request whose outcome the method must not see. {@link shielded} absorbs it. */
export class Halt extends Error {}

/** Why the host has ended a run. */
export interface Abandonment {
  readonly error: Error;
  /**
   * - failed: the call fails, and a durable one is retried.
   * - fatal: a retry cannot help, so a durable call becomes a dead letter.
   * - step-retry: a step has attempts left. Other running steps may still make requests.
   */
  readonly kind: "failed" | "fatal" | "step-retry";
}

/** Wraps a request for the method: the result never settles if the request is halted. */
export function shielded<T>(request: Promise<T>): Promise<T> {
  return request.catch((cause: unknown) => {
    if (cause instanceof Halt) return new Promise<never>(() => undefined);
    throw cause;
  });
}

/** One run of a method. Other parts of the host set the public fields, which are never reset. */
export class Run {
  /** The version of the object that the run began with; 0 until it is read. */
  version = 0n;
  /** Whether the method has begun a step, or has changed or called another object. */
  hasEffects = false;
  /** Whether the method has read its caller, or used another object with that caller's rights. */
  dependsOnCaller = false;
  /** Set by the first query of a watched run. */
  queries: QueryLog | undefined;
  /** The method has returned or thrown. */
  hasEnded = false;
  /** The method's open reads and, in a watch, its open nested calls. */
  readonly waits = new Waits();
  readonly #ctx: MethodCall;
  #abandonment: Abandonment | undefined;
  /** Made on first use, because most methods make no request. */
  #controller: AbortController | undefined;
  #limitMs = 0;
  /** The end of the method's time limit, on the call's own clock. Each pause postpones it. */
  #dueMs = Number.POSITIVE_INFINITY;
  /** The number of running steps, which pause the timer, and the time when the pause began. */
  #pauses = 0;
  #pausedAtMs = 0;
  /** Stops the timer of the time limit. It and the next field are set only during `#wait`. */
  #stopTimer: (() => void) | undefined;
  #waiter: { readonly isDraining: boolean; readonly reject: (error: Error) => void } | undefined;

  constructor(ctx: MethodCall) {
    this.#ctx = ctx;
    ctx.call.timeLimit = this;
  }

  /** The method's timeout, unless only the deadline of its call limits it. */
  get ownMs(): number | undefined {
    const { options, call } = this.#ctx;
    return timeoutOf(options) ?? call.terms?.methodMs;
  }

  /** When the run times out, on the clock of performance.now(). */
  get dueAtMs(): number {
    const { endMs, call } = this.#ctx;
    return this.#pauses > 0 ? endMs : Math.min(this.#dueMs + heldUpMsOf(call), endMs);
  }

  /**
   * Why the run was abandoned. It replaces the method's outcome, even if that has caught every
   * error.
   */
  get abandonment(): Abandonment | undefined {
    return this.#abandonment;
  }

  /** Aborted when the host stops waiting for the run's open requests and steps. */
  get signal(): AbortSignal {
    return (this.#controller ??= newController()).signal;
  }

  /**
   * Ends the run, but still awaits its running steps. The first reason is kept, unless a later one
   * is fatal.
   */
  abandon(cause: unknown, kind: Abandonment["kind"] = "failed"): Halt {
    const error = cause instanceof Error ? cause : new Error(messageOf(cause), { cause });
    const before = this.#abandonment?.kind;
    if (before === undefined || before === "step-retry" || (kind === "fatal" && before !== kind)) {
      this.#abandonment = { error, kind };
    }
    if (this.#waiter?.isDraining === false) this.#waiter.reject(error);
    return new Halt();
  }

  /** Ends the run without awaiting anything. */
  abort(error: Error): void {
    this.abandon(error);
    this.#waiter?.reject(error);
    (this.#controller ??= newController()).abort(error);
  }

  /** Throws {@link Halt} if the run may start no request. */
  assertAlive(isInStep = false): void {
    const kind = this.#abandonment?.kind;
    if (kind !== undefined && !(isInStep && kind === "step-retry")) throw new Halt();
  }

  /** Runs the author's code with a new time limit. Rejects when the run is abandoned. */
  within(code: () => unknown): unknown {
    const { call, endMs } = this.#ctx;
    const startMs = performance.now();
    const ownMs = this.ownMs ?? Number.POSITIVE_INFINITY;
    this.#limitMs = Math.ceil(Math.min(ownMs, endMs - startMs));
    this.#dueMs = startMs - heldUpMsOf(call) + this.#limitMs;
    const result = code();
    // A method that has returned a plain value needs no timer, which costs more than most methods.
    const isPending = typeof (result as Partial<PromiseLike<unknown>> | null)?.then === "function";
    return isPending ? this.#wait(result, false) : result;
  }

  /** Awaits the host's work after the method, in the time that is left. Rejects on an abort. */
  async drain(work: Promise<void>): Promise<void> {
    await this.#wait(work, true);
  }

  /** Stops the method's timer until the returned function is called. The call's deadline stays. */
  pause(): () => void {
    if (this.#pauses === 0) this.#pausedAtMs = ownNowMs(this.#ctx.call);
    this.#pauses += 1;
    this.#arm();
    return () => {
      this.#pauses -= 1;
      if (this.#pauses === 0) this.#dueMs += ownNowMs(this.#ctx.call) - this.#pausedAtMs;
      this.#arm();
    };
  }

  async #wait(result: unknown, isDraining: boolean): Promise<unknown> {
    try {
      return await new Promise((resolve, reject) => {
        Promise.resolve(result).then(resolve, reject);
        const isOver = !isDraining || this.#controller?.signal.aborted === true;
        if (isOver && this.#abandonment !== undefined) reject(this.#abandonment.error);
        this.#waiter = { isDraining, reject };
        this.#arm();
      });
    } finally {
      this.#waiter = undefined;
      this.#stopTimer?.();
    }
  }

  #arm(): void {
    if (this.#waiter === undefined) return;
    this.#stopTimer?.();
    this.#stopTimer = startCallTimer(
      () => this.dueAtMs,
      () => this.abort(this.#heldUp() ?? this.#timeout()),
    );
  }

  /** The retryable error of a call whose deadline has come because other calls held it up. */
  #heldUp(): Error | undefined {
    const { name, call, endMs } = this.#ctx;
    const lostMs = heldUpMsOf(call) + (call.waitedMs ?? 0);
    if (this.dueAtMs < endMs || lostMs < call.remainingMs * HELD_UP_SHARE) return undefined;
    const text = `${name} has run out of time while another call blocked its process`;
    return notNow(text, { details: { crash: { cause: Crash_Cause.BLOCKED } } });
  }

  /**
   * The error for an exceeded time limit. It is retryable if a readonly method waits for a stalled
   * request.
   */
  #timeout(): Error {
    const { name, options, call } = this.#ctx;
    const text =
      this.#pauses > 0
        ? `${name} and its steps took longer than ${Math.ceil(call.remainingMs)} ms`
        : `${name} took longer than ${this.#limitMs} ms`;
    if (isDelayed(this.signal))
      return heldBack(`${text}: a nested call has caused a crash, or waited for one`);
    return options.readonly === true && this.waits.hasStalled(this.#limitMs)
      ? new ObjectError("DEADLINE_EXCEEDED", `a request has stalled, and ${text}`, {})
      : new FunctionError("SYSTEM_ERROR", text);
  }
}

/** Creates a controller that allows many listeners, because each open request of a run adds one. */
function newController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}
