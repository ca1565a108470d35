// Keeps a call that resumes on other code from repeating an effect under another name. It notes
// what the method asks for and how long it is at rest, and carries out the decisions of rules.ts.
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
import { Situation, type Asked } from "./situation.ts";

/** The intervals at which a replay that holds something looks whether the method is at rest. */
const TICK = { minMs: 2, maxMs: 250 };
const NOTES_MAX = 4;

/** Ends a check that has found no mismatch. */
export class Replayed extends Error {}

/**
 * - run: the effect may start.
 * - paired: the task takes the place of a recorded one; see `History.pairOf`.
 * - passed: the task is a marker at a point that the workflow has passed.
 */
export type Verdict = "run" | "paired" | "passed";

/** The parts of an attempt that a replay builds on. */
export interface ReplayParts {
  readonly run: Run;
  readonly journal: Journal;
  readonly calls: CallRecords;
  /** Whether the method will get a result although these tasks are held. */
  readonly isBusy: (held: readonly Task[]) => boolean;
  /** Whether only waits and stored children have started, apart from the steps around `held`. */
  readonly isResting: (held: readonly Task[]) => boolean;
}

/** The replay of one attempt. */
export class Replay {
  readonly history: History;
  readonly now: Situation;
  /** The number of the result that the method has got last. */
  lastDelivered = 0;
  /** The number of top-level tasks that the method has asked for. */
  position = 0;
  readonly #what: MethodCall;
  readonly #parts: ReplayParts;
  /** The promises of the held tasks. */
  readonly #verdicts = new Map<Asked, PromiseWithResolvers<Verdict>>();
  /** True if the workflow has stopped at a nested call, until it asks for a new task. */
  #isBeforeCall: boolean;
  /** Hands over the held result. Set by `holdOf`. */
  #release: (() => void) | undefined;
  /** Stops the next tick, and resumes the method's timer. Set while anything is held. */
  #stopTick: (() => void) | undefined;

  constructor(what: MethodCall, parts: ReplayParts) {
    this.#what = what;
    this.#parts = parts;
    this.#isBeforeCall = what.call.terms?.workflow?.wait?.kind === "call";
    this.history = new History(parts.journal, what.call.terms);
    this.now = new Situation(what, this.history, new Outline(what, parts.journal));
    this.#apply(rules.decideAtStart(this.now));
  }

  /** Whether an earlier attempt has run the current code, so that its output is not repeated. */
  get isRepeating(): boolean {
    return this.#isBeforeCall || this.now.isBehind;
  }

  /** The first choices about edits, and the last, which may run a task. */
  get decision(): string | undefined {
    const all = [...this.now.notes];
    const more = all.length - NOTES_MAX;
    if (more > 1) all.splice(NOTES_MAX - 1, more, `makes ${more} more choices`);
    return all.length === 0 ? undefined : all.join(", then ");
  }

  /** Keeps the record of this slot for a later call if {@link rules.isAddedBefore} says so. */
  withholds(task: Task): boolean {
    const isAdded = rules.isAddedBefore(this.now, task);
    if (isAdded) this.history.reserve(task.slot, this.now.place + 1);
    return isAdded;
  }

  /** Notes a request, or its repetition after a pairing. Throws {@link Halt} if it is parked. */
  ask(task: Task): Asked {
    const { asked, place, wait } = this.now;
    const one = asked.get(task.site) ?? { ...task, own: task.slot, place, wait };
    if (!asked.has(task.site)) {
      asked.set(task.site, one);
      if (task.around === undefined && task.role !== "changed") this.position += 1;
      const ruling = rules.decideOnRequest(this.now, one);
      if (ruling instanceof CodeChanged) throw this.#parts.run.abandon(ruling);
      this.#apply(ruling);
    }
    one.slot = this.history.pairOf(one.own) ?? one.own;
    return one;
  }

  /** Notes that a task has met its records. `result` is the number of its recorded outcome. */
  reach(task: Asked, result: number | undefined): void {
    task.result = result;
    this.history.reach(task.slot, result !== undefined);
    this.#review();
  }

  /** Notes that the method gets the outcome of a task. */
  deliver(task: Asked, isNewResult: boolean, number = 0): void {
    const { now } = this;
    if (isNewResult && task.around === undefined) now.accepts &&= !now.isWorkflow;
    this.lastDelivered = number;
    now.place = Math.max(now.place, number);
    task.wait = now.wait = isWait(task) ? number : now.wait;
    now.late.delete(task);
    this.#review();
  }

  /** Keeps a recorded result back for as long as {@link rules.isEarly} says. */
  holdOf(number: number): Promise<void> | undefined {
    if (this.#parts.run.abandonment || !rules.isEarly(this.now, number)) return undefined;
    return new Promise((release) => {
      [this.now.heldResult, this.#release] = [number, release];
      this.#review();
    });
  }

  /** Holds a task that has no result. Rejects with {@link Halt} if the call is parked. */
  admit(task: Asked): Promise<Verdict> | undefined {
    this.#isBeforeCall = false;
    if (!rules.mustHold(this.now, task)) return undefined;
    const verdict = Promise.withResolvers<Verdict>();
    this.#verdicts.set(task, verdict);
    this.now.held.add(task);
    if (this.history.isInserted(task.slot)) this.#apply([{ kind: "run", task }]);
    this.#review();
    return verdict.promise;
  }

  /** Called before an effect starts. A check ends here. */
  beginEffect(task: Task): void {
    const { isCheck, acceptsCode } = this.#what.call.terms ?? {};
    if (isCheck !== true) return;
    if (acceptsCode === true ? this.now.accepts : this.now.isBehind)
      this.now.notes.add(`is not checked beyond ${nameOf(task)}, which has no result yet`);
    throw this.#parts.run.abandon(new Replayed());
  }

  /** Parks a workflow whose method has ended before its records did. */
  checkEnd(thrown: { readonly error: unknown } | undefined): void {
    if (this.#parts.run.abandonment === undefined && this.now.isBehind)
      this.#apply(rules.decideAtEnd(this.now, thrown));
  }

  #apply(ruling: rules.Ruling = []): void {
    if (ruling instanceof Diverged) this.history.noteDivergence();
    if (ruling instanceof CodeChanged) this.#parts.run.abandon(ruling);
    else for (const decision of ruling) this.#carryOut(decision);
  }

  #carryOut(one: rules.Decision): void {
    const { run, calls } = this.#parts;
    const { world, name, ref } = this.#what;
    const { now, history } = this;
    if (one.note !== undefined) now.notes.add(one.note);
    if (one.kind === "end") run.abandon(new Replayed());
    else if (one.kind === "release") now.released = now.heldResult ?? now.released;
    else if (one.kind === "skip") {
      history.skip(one.past, one.before);
      if (one.heir !== undefined) history.pair(one.heir, one.past.slot);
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
      if (one.kind === "insert") now.accepts &&= !now.isWorkflow;
      const verdict = one.kind === "paired" || one.kind === "passed" ? one.kind : "run";
      if (verdict === "run") now.late.add(one.task);
      if (now.held.delete(one.task)) this.#verdicts.get(one.task)?.resolve(verdict);
    }
  }

  /** Releases what need not be held any longer. The method has been at rest for `idleMs`. */
  #review(idleMs = 0): void {
    const { run } = this.#parts;
    const { now } = this;
    this.#stopTick?.();
    this.#stopTick = undefined;
    for (const task of now.held) {
      if (!rules.mustHold(now, task)) this.#verdicts.get(task)?.resolve("run");
      else if (run.abandonment === undefined) continue;
      else this.#verdicts.get(task)?.reject(new Halt());
      now.held.delete(task);
    }
    if (now.heldResult !== undefined && (run.abandonment || !rules.isEarly(now, now.heldResult))) {
      this.#release?.();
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
    const { run, isBusy, isResting } = this.#parts;
    const { now } = this;
    const held = [...now.held];
    now.hasEnded = run.hasEnded;
    const pauseMsMax = Math.min(run.ownMs ?? 0, this.#what.world.replayPauseMsMax ?? Infinity);
    // Only a late child can come before the missing tasks, so no other one is awaited.
    const isAtRest = (run.waits.isEmpty && !isBusy(held)) || (!now.late.size && isResting(held));
    let ruling: rules.Ruling = [];
    if (run.abandonment === undefined && isAtRest)
      ruling = rules.decideAtRest(now, idleMs, pauseMsMax);
    else if (run.abandonment === undefined && isResting(held)) ruling = rules.decideBesideLate(now);
    try {
      this.#apply(ruling);
    } catch (cause: unknown) {
      // The journal has no room for the mark of a choice.
      run.abandon(cause);
    }
    this.#review(isAtRest && ruling === undefined ? idleMs : 0);
  }
}
