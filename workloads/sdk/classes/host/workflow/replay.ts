// Keeps a call that resumes on other code from repeating an effect under another name. It notes
// what the method asks for and how long it is idle, and carries out the decisions of rules.ts.
//
// The timers are imported, because the fake timers of an author's test replace the global ones.
import { clearTimeout, setTimeout } from "node:timers";

import type { MethodCall } from "../method-call.ts";
import { Halt, type Run } from "../run.ts";
import type { CallRecords } from "../steps/call-records.ts";
import { History } from "../steps/history.ts";
import type { Journal } from "../steps/journal.ts";
import { isWait, type Task } from "../steps/task.ts";
import { CodeChanged, Diverged, nameOf } from "./mismatch.ts";
import { Outline } from "./outline.ts";
import * as rules from "./rules.ts";
import { ReplayState, type Requested } from "./replay-state.ts";

/** The intervals at which a replay that holds something looks whether the method is idle. */
const TICK = { minMs: 2, maxMs: 250 };
const NOTES_MAX = 4;

/** Ends a check that has found no mismatch. */
export class Replayed extends Error {}

/**
 * - run: the effect may start.
 * - paired: the task takes the place of a recorded one; see `History.pairOf`.
 * - passed: the task is a marker at a point that the workflow has passed.
 */
export type Admission = "run" | "paired" | "passed";

/** The parts of an attempt that a replay builds on. */
export interface ReplayParts {
  readonly run: Run;
  readonly journal: Journal;
  readonly calls: CallRecords;
  /** Whether the method will get a result although these tasks are held. */
  readonly isBusy: (held: readonly Task[]) => boolean;
  /** Whether only waits and stored children have started, apart from the steps around `held`. */
  readonly isWaiting: (held: readonly Task[]) => boolean;
}

/** The replay of one attempt. */
export class Replay {
  readonly history: History;
  readonly now: ReplayState;
  /** The number of the result that the method has got last. */
  lastDelivered = 0;
  /** The number of top-level tasks that the method has asked for. */
  position = 0;
  readonly #ctx: MethodCall;
  readonly #parts: ReplayParts;
  /** The promises of the held tasks. */
  readonly #admissions = new Map<Requested, PromiseWithResolvers<Admission>>();
  /**
   * True if the last attempt was suspended at a nested call. The constructor sets it, and `admit`
   * resets it at the first task without a recorded result.
   */
  #isBeforeCall: boolean;
  /** Hands over the held result. Set by `holdResult`. */
  #releaseResult: (() => void) | undefined;
  /** Stops the next tick, and resumes the method's timer. Set while anything is held. */
  #stopTick: (() => void) | undefined;

  constructor(ctx: MethodCall, parts: ReplayParts) {
    this.#ctx = ctx;
    this.#parts = parts;
    this.#isBeforeCall = ctx.call.terms?.workflow?.wait?.kind === "call";
    this.history = new History(parts.journal, ctx.call.terms);
    this.now = new ReplayState(ctx, this.history, new Outline(ctx, parts.journal));
    this.#apply(rules.decideAtStart(this.now));
  }

  /** Whether an earlier attempt has run the current code, so that its output is not repeated. */
  get isRepeating(): boolean {
    return this.#isBeforeCall || this.now.isBehind;
  }

  /** The choices about edits in words. A long list keeps its last one, which may run a task. */
  get decision(): string | undefined {
    const all = [...this.now.notes];
    const more = all.length - NOTES_MAX;
    if (more > 1) all.splice(NOTES_MAX - 1, more, `makes ${more} more choices`);
    return all.length === 0 ? undefined : all.join(", then ");
  }

  /** Keeps the record of this slot for a later call if {@link rules.isAddedBefore} says so. */
  reservesRecord(task: Task): boolean {
    const isAdded = rules.isAddedBefore(this.now, task);
    if (isAdded) this.history.reserve(task.slot, this.now.place + 1);
    return isAdded;
  }

  /** Notes a request, or its repetition after a pairing. Throws {@link Halt} if it is parked. */
  request(task: Task): Requested {
    const { requests, place, wait } = this.now;
    const one = requests.get(task.site) ?? { ...task, own: task.slot, place, wait };
    if (!requests.has(task.site)) {
      requests.set(task.site, one);
      if (task.parent === undefined && task.role !== "changed") this.position += 1;
      const result = rules.decideOnRequest(this.now, one);
      if (result instanceof CodeChanged) throw this.#parts.run.abandon(result);
      this.#apply(result);
    }
    one.slot = this.history.pairOf(one.own) ?? one.own;
    return one;
  }

  /** Notes that a task has met its records. `result` is the number of its recorded outcome. */
  reach(task: Requested, result: number | undefined): void {
    task.result = result;
    this.history.reach(task.slot, result !== undefined);
    this.#releaseHolds();
  }

  /** Notes that the method gets the outcome of a task. */
  deliver(task: Requested, isNewResult: boolean, number = 0): void {
    const { now } = this;
    if (isNewResult && task.parent === undefined) now.accepted &&= !now.isWorkflow;
    this.lastDelivered = number;
    now.place = Math.max(now.place, number);
    task.wait = now.wait = isWait(task) ? number : now.wait;
    now.late.delete(task);
    this.#releaseHolds();
  }

  /** Keeps a recorded result back for as long as {@link rules.isEarly} says. */
  holdResult(number: number): Promise<void> | undefined {
    if (this.#parts.run.abandonment || !rules.isEarly(this.now, number)) return undefined;
    return new Promise((release) => {
      [this.now.heldResult, this.#releaseResult] = [number, release];
      this.#releaseHolds();
    });
  }

  /** Holds a task that has no result. Rejects with {@link Halt} if the call is parked. */
  admit(task: Requested): Promise<Admission> | undefined {
    this.#isBeforeCall = false;
    if (!rules.mustHold(this.now, task)) return undefined;
    const admission = Promise.withResolvers<Admission>();
    this.#admissions.set(task, admission);
    this.now.held.add(task);
    if (this.history.isInserted(task.slot)) this.#apply([{ kind: "run", task }]);
    this.#releaseHolds();
    return admission.promise;
  }

  /** Called before an effect starts. A check ends here. */
  beginEffect(task: Task): void {
    const { isCheck, acceptsCode } = this.#ctx.call.terms ?? {};
    if (isCheck !== true) return;
    if (acceptsCode === true ? this.now.accepted : this.now.isBehind)
      this.now.notes.add(`is not checked beyond ${nameOf(task)}, which has no result yet`);
    throw this.#parts.run.abandon(new Replayed());
  }

  /** Parks a workflow whose method has ended before its records did. */
  checkEnd(thrown: { readonly error: unknown } | undefined): void {
    if (this.#parts.run.abandonment === undefined && this.now.isBehind)
      this.#apply(rules.decideAtEnd(this.now, thrown));
  }

  #apply(result: rules.RuleResult = []): void {
    if (result instanceof Diverged) this.history.noteDivergence();
    if (result instanceof CodeChanged) this.#parts.run.abandon(result);
    else for (const decision of result) this.#execute(decision);
  }

  #execute(one: rules.Decision): void {
    const { run, calls } = this.#parts;
    const { world, name, ref } = this.#ctx;
    const { now, history } = this;
    if (one.note !== undefined) now.notes.add(one.note);
    if (one.kind === "end") run.abandon(new Replayed());
    else if (one.kind === "release") now.released = now.heldResult ?? now.released;
    else if (one.kind === "skip") {
      history.skip(one.past, one.before);
      if (one.next !== undefined) history.pair(one.next, one.past.slot);
      const warning = `${name} ${one.note}, a sleep that its replay does not reach`;
      if (one.past.record.role === "sleep") world.warn(warning, ref);
    } else if (one.kind === "probe" && one.task.call !== undefined) {
      run.waits.track(calls.askReadonly(one.task.call)).then(
        (isReadonly) => (one.task.isReadonly = isReadonly),
        (cause: unknown) => run.abandon(cause),
      );
    } else if ("task" in one) {
      if (one.kind === "paired") history.pair(one.task.own, one.past.slot);
      if (one.kind === "insert") history.insert(one.task.own);
      if (one.kind === "insert") now.accepted &&= !now.isWorkflow;
      const admission = one.kind === "paired" || one.kind === "passed" ? one.kind : "run";
      if (admission === "run") now.late.add(one.task);
      if (now.held.delete(one.task)) this.#admissions.get(one.task)?.resolve(admission);
    }
  }

  /** Releases what need not be held any longer. The method has been idle for `idleMs`. */
  #releaseHolds(idleMs = 0): void {
    const { run } = this.#parts;
    const { now } = this;
    this.#stopTick?.();
    this.#stopTick = undefined;
    for (const task of now.held) {
      if (!rules.mustHold(now, task)) this.#admissions.get(task)?.resolve("run");
      else if (run.abandonment === undefined) continue;
      else this.#admissions.get(task)?.reject(new Halt());
      now.held.delete(task);
    }
    if (now.heldResult !== undefined && (run.abandonment || !rules.isEarly(now, now.heldResult))) {
      this.#releaseResult?.();
      now.heldResult = undefined;
    }
    if (now.held.size === 0 && now.heldResult === undefined) return;
    const tickMs = Math.min(Math.max(idleMs, TICK.minMs), TICK.maxMs);
    const timer = setTimeout(() => this.#tick(idleMs + tickMs), tickMs);
    const resume = run.pause();
    this.#stopTick = () => {
      clearTimeout(timer);
      resume();
    };
  }

  #tick(idleMs: number): void {
    const { run, isBusy, isWaiting } = this.#parts;
    const { now } = this;
    const held = [...now.held];
    now.hasEnded = run.hasEnded;
    const pauseMsMax = Math.min(run.ownMs ?? 0, this.#ctx.world.replayPauseMsMax ?? Infinity);
    // The missing tasks may follow a late task, so that is awaited. Other open waits are not.
    const isIdle = (run.waits.isEmpty && !isBusy(held)) || (!now.late.size && isWaiting(held));
    let result: rules.RuleResult = [];
    if (run.abandonment === undefined && isIdle)
      result = rules.decideOnIdle(now, idleMs, pauseMsMax);
    else if (run.abandonment === undefined && isWaiting(held)) result = rules.decideWhileLate(now);
    try {
      this.#apply(result);
    } catch (cause: unknown) {
      // The journal has no room for the mark of a choice.
      run.abandon(cause);
    }
    this.#releaseHolds(isIdle && result === undefined ? idleMs : 0);
  }
}
