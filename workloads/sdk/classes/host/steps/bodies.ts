// Runs the functions of steps, each with its timeout and signal, while the method's timer pauses.
import { AsyncLocalStorage } from "node:async_hooks";

import { activeTraceParent, inSpan } from "#workloads/platform/tracing/spans.ts";

import { timeoutOf } from "../../api/decorators.ts";
import type { StepContext, StepOptions } from "../../api/step.ts";
import type { StepTimer } from "../../api/world.ts";
import { heldUpMsOf, ownNowMs, startCallTimer } from "../call-timer.ts";
import { messageOf } from "../error-codec.ts";
import type { MethodCall } from "../method-call.ts";
import { Halt, type Run } from "../run.ts";
import type { NewRecord } from "./journal.ts";

const STEP_TIMEOUT_MS = 300_000;
/** Steps that are shorter than this cause no poll for a cancellation. */
const POLL_AFTER_MS = 250;

/** The function of a step. */
export type StepBody = (key: string, context: Pick<StepContext, "signal">) => unknown;

/** One run of a step's function. */
export interface Scope {
  readonly name: string;
  /** The name of the top-level step that contains this one, or its own name at the top level. */
  readonly root: string;
  readonly parent: Scope | undefined;
  /** The steps and nested calls that were started inside this step, at any depth. */
  readonly inner: string[];
  /** Only in a fresh step: its readonly results, which are stored only if an effect follows. */
  readonly unstored: NewRecord[] | undefined;
  /** A readonly method whose result this run has got from a record. Set by `Steps`. */
  replayedRead?: string;
  /** The requests inside this step that have not settled. */
  readonly open: Set<Promise<unknown>>;
  /**
   * The state is also "failed" after a timeout or a halt. The step's code may then start no further
   * effect.
   */
  state: "running" | "returned" | "failed";
  /** Stops waiting for the function, and aborts its signal. Set while it runs. */
  stop?: (reason: Error) => void;
  /** The timeout of the function. Set while it runs. */
  timer?: StepTimer | undefined;
  /** Ends the waits for children inside a step that has failed. Set by the first of them. */
  onFailed?: () => void;
}

const current = new AsyncLocalStorage<{
  readonly bodies: Bodies;
  readonly scope: Scope;
  readonly dueAtMs: () => number;
}>();

/** When the step of the calling code times out, as a performance.now(); infinite outside steps. */
export function stepDueAtMs(): number {
  return current.getStore()?.dueAtMs() ?? Number.POSITIVE_INFINITY;
}

/** The running functions of one attempt. */
export class Bodies {
  readonly #ctx: MethodCall;
  readonly #run: Run;
  readonly #callId: string;
  readonly #onCancel: () => void;
  readonly #running = new Set<AbortController>();
  /** Ends the poll for a cancellation. Set by `watchCancel`. */
  #stopPolling: (() => void) | undefined;

  constructor(ctx: MethodCall, run: Run, callId: string, onCancel: () => void) {
    this.#onCancel = onCancel;
    this.#ctx = ctx;
    this.#run = run;
    this.#callId = callId;
  }

  /** The step of this attempt that the calling code belongs to. */
  get scope(): Scope | undefined {
    const store = current.getStore();
    return store?.bodies === this ? store.scope : undefined;
  }

  /**
   * Runs the function of a step until it ends or times out. A failure is thrown only after the
   * requests inside the step have settled.
   */
  async run(scope: Scope, body: StepBody, key: string, options: StepOptions): Promise<unknown> {
    try {
      const value = await this.#timed(scope, (context) => body(key, context), options);
      scope.state = "returned";
      return value;
    } catch (cause: unknown) {
      scope.state = "failed";
      scope.onFailed?.();
      await Promise.allSettled(scope.open);
      throw cause;
    }
  }

  /** Aborts the signals. The functions are still awaited, and their results recorded. */
  cancel(): void {
    const reason = Object.assign(new Error("the call was cancelled"), { name: "AbortError" });
    this.#run.abandon(reason);
    for (const controller of this.#running) controller.abort(reason);
    this.#onCancel();
  }

  /** Listens for a cancellation until `close`. */
  watchCancel(): void {
    this.#stopPolling ??= this.#poll();
  }

  close(): void {
    this.#stopPolling?.();
  }

  async #timed(
    scope: Scope,
    body: (context: Pick<StepContext, "signal">) => unknown,
    { timeout = this.#defaultTimeoutMs() }: StepOptions,
  ): Promise<unknown> {
    const controller = new AbortController();
    const takeSignal = (): AbortSignal => {
      if (this.#running.has(controller)) this.watchCancel();
      return controller.signal;
    };
    const context = {
      get signal() {
        return takeSignal();
      },
    };
    const halt = (): void => scope.stop?.(new Halt("the attempt has ended"));
    const { call } = this.#ctx;
    const ownDueMs = ownNowMs(call) + timeout;
    const dueAtMs = (): number => ownDueMs + heldUpMsOf(call);
    const expire = (): void => {
      const text = `step ${JSON.stringify(scope.name)} took longer than ${timeout} ms`;
      scope.stop?.(Object.assign(new Error(text), { name: "TimeoutError" }));
    };
    const stopTimer = startCallTimer(dueAtMs, expire);
    scope.timer = { ms: timeout, expire };
    const resume = this.#run.pause();
    this.#running.add(controller);
    this.#run.signal.addEventListener("abort", halt);
    try {
      return await new Promise((resolve, reject) => {
        scope.stop = (reason) => {
          scope.state = "failed";
          reject(reason);
          controller.abort(reason);
        };
        const result = current.run({ bodies: this, scope, dueAtMs }, traced, scope.name, () =>
          body(context),
        );
        Promise.resolve(result).then(resolve, reject);
      });
    } finally {
      delete scope.stop;
      scope.timer = undefined;
      this.#run.signal.removeEventListener("abort", halt);
      this.#running.delete(controller);
      stopTimer();
      resume();
    }
  }

  #defaultTimeoutMs(): number {
    const { options, call } = this.#ctx;
    return Math.max(STEP_TIMEOUT_MS, timeoutOf(options) ?? call.terms?.methodMs ?? 0);
  }

  #poll(): () => void {
    const { world, ref, call } = this.#ctx;
    const ended = new AbortController();
    const poll = async (): Promise<void> => {
      // An older member would answer every poll at once.
      if (call.terms === undefined || world.awaitCancel === undefined) return;
      await world.awaitCancel(ref, this.#callId, ended.signal);
      if (!ended.signal.aborted) this.cancel();
    };
    const timer = setTimeout(() => {
      poll().catch((cause: unknown) => {
        if (ended.signal.aborted) return;
        world.log("warn", `a cancellation cannot reach this call: ${messageOf(cause)}`, ref);
      });
    }, POLL_AFTER_MS);
    return () => {
      clearTimeout(timer);
      ended.abort();
    };
  }
}

/** Runs a step in a tracing span of its own. A replayed step does not run, and has no span. */
function traced(name: string, body: () => unknown): unknown {
  const parent = activeTraceParent();
  if (parent === undefined) return body();
  return inSpan({ name: `step ${name}`, kind: "Internal", parent }, body);
}
