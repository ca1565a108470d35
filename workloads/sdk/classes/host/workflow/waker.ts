// Wakes the rests of one attempt (rests.ts), and suspends the workflow when nothing else is open.
//
// It decides in rounds, each a turn of the event loop after a change, when the method has made all
// requests that follow from that change. So events that came during a suspension are seen together,
// and get their results in the order in which they happened.
//
// The timers are imported, because the fake timers of an author's test replace the global ones.
import { AsyncResource } from "node:async_hooks";
import { clearTimeout, setTimeout } from "node:timers";
import { setImmediate } from "node:timers/promises";

import { renderCodeVersion } from "#api/workload/oaas/calls/step-records.ts";
import type { Suspension } from "#api/workload/oaas/calls/workflows.ts";

import { Halt, type Run } from "../run.ts";
import type { Steps } from "../steps/steps.ts";
import { scopesOf } from "../steps/task.ts";
import type { Inbox } from "./inbox.ts";
import type { Interruption } from "./interruption.ts";
import { dueOf, suspensionOf, type Due, type Rest } from "./rests.ts";
import { Suspended } from "./wait-rules.ts";

/** A child that is asked without a notice holds up later events for at most this long. */
const POLL_TURN_MS = 5_000;

/** The place of a woken task in the order of results. */
export interface Turn {
  /** Resolves when the earlier tasks have their results. */
  readonly begun: Promise<unknown>;
  readonly end: () => void;
}

interface WakerParts {
  readonly run: Run;
  readonly steps: Steps;
  readonly inbox: Inbox;
  readonly interruption: Interruption;
  readonly patienceMs: number;
  readonly mustAsk: boolean;
}

/** The rests of one attempt. */
export class Waker {
  readonly #parts: WakerParts;
  readonly #rests = new Map<Rest, PromiseWithResolvers<Turn>>();
  /** Conditions and polls must not run in the context of the step that has caused a round. */
  readonly #context = new AsyncResource("Waker");
  /** Resolves when every woken task has ended its turn. */
  #turns: Promise<unknown> = Promise.resolve();
  /** Set while rounds run. `#isStale` asks for another, and is reset when that begins. */
  #rounds: Promise<void> | undefined;
  #isStale = false;
  /** False until a task rests or the attempt has lasted a while, so a short one costs nothing. */
  #isListening = false;
  /** Set by the first request. */
  #listenTimer: NodeJS.Timeout | undefined;
  /** Whether an idle workflow suspends at once. Set by `progress`, and when its patience ends. */
  #maySuspend = false;
  /** Set while an idle workflow has patience. */
  #stopPatience: (() => void) | undefined;
  #isClosed = false;
  /** Called at each change. Set by `awaitRunning`. */
  #onChange: (() => void) | undefined;

  constructor(parts: WakerParts) {
    this.#parts = parts;
  }

  get size(): number {
    return this.#rests.size;
  }

  get suspension(): Suspension {
    const { inbox, steps, mustAsk: hasAsked } = this.#parts;
    const revision = renderCodeVersion(steps.journal);
    return suspensionOf([...this.#rests.keys()], inbox, { hasAsked, revision });
  }

  /** Resolves when the rest is due. Rejects with {@link Halt} if nothing awaits it any more. */
  rest(rest: Rest): Promise<Turn> {
    if (!this.#isWanted(rest)) return Promise.reject(new Halt());
    const woken = Promise.withResolvers<Turn>();
    this.#rests.set(rest, woken);
    for (const scope of scopesOf(rest.task.parent)) scope.onFailed = () => this.release();
    this.#listen();
    return woken.promise;
  }

  /**
   * Notes that the method has made a request or got an outcome. Unless it has just begun a wait, it
   * may be busy with something that is no task, so it is given some time.
   */
  progress(isAtWait: boolean): void {
    this.#stopPatience?.();
    this.#maySuspend = isAtWait;
    this.#listenTimer ??= setTimeout(() => this.#listen(), this.#parts.patienceMs);
    this.changed();
  }

  /** Asks for a round. */
  changed(): void {
    this.#onChange?.();
    if (!this.#isListening || this.#isClosed) return;
    this.#isStale = true;
    this.#rounds ??= this.#context.runInAsyncScope(() => this.#runRounds());
  }

  /** Resolves when the method has got the events that came before this attempt. */
  async catchUp(): Promise<void> {
    await setImmediate();
    await this.#rounds;
    await this.#turns;
    await this.#parts.steps.delivered();
  }

  /** Resolves when all other tasks rest, or `isNeeded` fails. One caller at a time. */
  async awaitRunning(isNeeded: () => boolean): Promise<void> {
    await setImmediate();
    while (isNeeded() && this.#parts.steps.pendingCount > this.size + 1) {
      await new Promise<void>((resolve) => (this.#onChange = resolve));
      await setImmediate();
    }
  }

  /** Halts the rests of a method or step that has ended. Their children go on. */
  release(): void {
    for (const [rest, woken] of this.#rests) {
      if (!this.#isWanted(rest) && this.#rests.delete(rest)) woken.reject(new Halt());
    }
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#listenTimer);
    this.#stopPatience?.();
    this.#parts.inbox.stop();
    this.release();
  }

  #listen(): void {
    this.#isListening = true;
    this.changed();
  }

  /** Whether the run may go on, at least inside its running steps. */
  get #isAlive(): boolean {
    return !this.#isClosed && (this.#parts.run.abandonment?.kind ?? "step-retry") === "step-retry";
  }

  #isWanted({ task }: Rest): boolean {
    const states = scopesOf(task.parent).map(({ state }) => state);
    if (!this.#isAlive || states.includes("failed")) return false;
    return !this.#parts.run.hasEnded || states.includes("running");
  }

  get #isIdle(): boolean {
    const { run, steps } = this.#parts;
    return this.size > 0 && steps.pendingCount === this.size && run.waits.isEmpty;
  }

  async #runRounds(): Promise<void> {
    while (this.#isStale) {
      await setImmediate();
      this.#isStale = false;
      await this.#round().catch((cause: unknown) => this.#fail(cause));
    }
    this.#rounds = undefined;
  }

  #fail(cause: unknown): void {
    if (!(cause instanceof Halt)) this.#parts.run.abandon(cause);
    this.release();
  }

  async #round(): Promise<void> {
    const { inbox, interruption, steps } = this.#parts;
    this.release();
    if (!this.#isAlive) return;
    if (interruption.pendingSinceMs !== undefined) {
      // A replay asks for its newest tasks only when it has got all results.
      await steps.delivered();
      await interruption.tell();
    }
    if (this.#isIdle) await steps.recordFailures();
    // A deadline counts only if every condition was checked after the leader's clock was read.
    while (this.#unchecked().length > 0) await this.#checkConditions();
    const rests = [...this.#rests.keys()];
    const due = dueOf(rests, inbox, this.#isIdle);
    const { pendingSinceMs = Infinity } = interruption;
    const throws = pendingSinceMs < Infinity && this.#isIdle && interruption.isAtWait;
    const isLate = ({ cause, atMs }: Due): boolean => cause === "deadline" && atMs > pendingSinceMs;
    const earlier = throws ? due.filter((one) => !isLate(one)) : due;
    for (const one of earlier) this.#wake(one);
    const hit = rests.filter(({ task }) => interruption.hits(task.slot));
    if (pendingSinceMs === Infinity) for (const rest of hit) this.#wake({ rest });
    if (throws && earlier.length === 0) {
      await interruption.decide();
      this.changed();
    } else if (!this.#isStale && this.#isAlive) this.#awaitNews();
  }

  #unchecked(): readonly Rest[] {
    const { news } = this.#parts.inbox;
    return [...this.#rests.keys()].filter(
      ({ check, checked, outcome }) => check && outcome === undefined && checked?.news !== news,
    );
  }

  async #checkConditions(): Promise<void> {
    const { run, inbox } = this.#parts;
    const { news } = inbox;
    const checkOne = async (rest: Rest): Promise<void> => {
      try {
        const { value, version } = (await rest.check?.()) ?? {};
        rest.checked = { news, version: Number(version) };
        if (value) rest.outcome = { value };
      } catch (error: unknown) {
        if (error instanceof Halt) throw error;
        rest.outcome = { error };
      }
    };
    await Promise.all(this.#unchecked().map(checkOne)).finally(run.pause());
  }

  #wake({ rest, cause }: Pick<Due, "rest"> & Partial<Due>): void {
    const woken = this.#rests.get(rest);
    if (woken === undefined) return;
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const timer = cause === "poll" ? setTimeout(end, POLL_TURN_MS) : undefined;
    this.#rests.delete(rest);
    woken.resolve({ begun: this.#turns, end });
    this.#turns = Promise.all([this.#turns, ended]).then(() => setImmediate(clearTimeout(timer)));
  }

  /** Suspends the workflow, or else polls the leader while its other tasks run. */
  #awaitNews(): void {
    const { run, steps, inbox, patienceMs } = this.#parts;
    if (run.hasEnded && this.size === 0) return;
    if (this.#isIdle && run.abandonment === undefined) {
      if (this.#maySuspend || patienceMs === 0) return this.#fail(new Suspended(this.suspension));
      this.#stopPatience ??= this.#startPatience();
    }
    if (!run.waits.isEmpty) void run.waits.ended().then(() => this.changed());
    const scopes = new Set([...this.#rests.keys()].flatMap(({ task }) => scopesOf(task.parent)));
    const timers = [...scopes].flatMap(({ timer }) => timer ?? []);
    const blocked = steps.pendingCount === this.size + timers.length ? timers : [];
    inbox.listen(this.suspension, blocked).then(
      (hasNews) => hasNews && this.changed(),
      (cause: unknown) => this.#fail(cause),
    );
  }

  #startPatience(): () => void {
    const resume = this.#parts.run.pause();
    const timer = setTimeout(() => this.progress(true), this.#parts.patienceMs);
    return () => {
      clearTimeout(timer);
      resume();
      this.#stopPatience = undefined;
    };
  }
}
