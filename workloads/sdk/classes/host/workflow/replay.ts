// Keeps a call that resumes on other code from repeating an effect under another name.
//
// The code that wrote a workflow's records asks for all of them, and for its open waits and calls,
// without needing a new result. So every effect is held until this attempt has done the same. If
// the method comes to rest before that, its code has changed. The replay then makes a choice that
// cannot repeat an effect, or one that an operator has accepted, or else it parks the call.
//
// A durable method and the function of a step may take another path in each attempt. There a new
// call is held only while another revision has made an unreached one to the same method and object.
//
// The timers are imported, because the fake timers of an author's test replace the global ones.
import { clearTimeout, setTimeout } from "node:timers";
import { isDeepStrictEqual } from "node:util";

import { isOaaSError } from "../../errors.ts";
import { messageOf } from "../error-codec.ts";
import type { Correction, MethodCall } from "../method-call.ts";
import { Halt, type Run } from "../run.ts";
import type { CallRecords } from "../steps/call-records.ts";
import { isSameCode } from "../steps/code-versions.ts";
import { History, isTwin, NEVER, titleOf, type PastTask } from "../steps/history.ts";
import type { Journal } from "../steps/journal.ts";
import { RESERVED_PREFIX } from "../steps/options.ts";
import { isWait, type Task } from "../steps/task.ts";
import { readYield } from "../steps/yields.ts";
import {
  addedTask,
  changedArgument,
  earlyEnd,
  insertedCall,
  lateRun,
  movedStep,
  nameOf,
  pastNameOf,
  placedNameOf,
  removedTask,
  renamedStep,
} from "./mismatch.ts";
import { Outline } from "./outline.ts";
import { Places, stemOf, WrongGuess } from "./places.ts";

/** Changed code is stuck if no concurrent branch has asked for a task for this long. */
const STUCK_MS = 1_000;
/** The intervals at which a replay that holds something looks whether the method is at rest. */
const TICK = { minMs: 2, maxMs: 250 };

const DECISIONS_MAX = 4;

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

interface Held {
  readonly task: Task;
  readonly end: (verdict: Verdict | Halt) => void;
  /** Whether the task is a readonly call. Set when the method first comes to rest. */
  isReadonly?: boolean;
}

/** The progress of one attempt through the records of the earlier ones. */
export class Replay {
  readonly history: History;
  readonly outline: Outline;
  /** The number of the result that the method has got last. */
  lastDelivered = 0;
  readonly #what: MethodCall;
  readonly #parts: ReplayParts;
  readonly #guardsWrites: boolean;
  /** True if the workflow has stopped at a nested call, until it asks for a new task. */
  #isBeforeCall: boolean;
  /** Set when an added task starts or the method gets a new result; no dry run sees further. */
  #isPastPreview = false;
  #position = 0;
  /** The highest number of a delivered result, and of a delivered wait. */
  readonly #passed = { result: 0, wait: 0 };
  /** The numbers of the finished waits that the method has asked for. */
  readonly #waits = new Set<number>();
  /** The skips, and the choices that `acceptsCode` has caused. */
  readonly #decisions = new Set<string>();
  readonly #held = new Set<Held>();
  /** The tasks that run while the replay is behind, until the method has their outcome. */
  readonly #late = new Set<Task>();
  /** The result that `holdOf` keeps from the method. */
  #heldResult: { readonly number: number; readonly release: () => void } | undefined;
  /** The highest number that was held in vain. Results up to it pass. */
  #released = 0;
  /** Set by `#choose` once changed code has been stuck; never reset. */
  #wasStuck = false;
  readonly #places = new Places();
  /** The calls since the last wait that have got another argument's record, by its stem. */
  readonly #paired = new Map<string, string>();
  /** The calls that this replay has paired. */
  readonly #guesses = new Set<string>();
  /** Stops the next tick, and resumes the method's timer. Set while anything is held. */
  #stopTick: (() => void) | undefined;

  constructor(what: MethodCall, parts: ReplayParts) {
    const { holds = false, workflow } = what.call.terms ?? {};
    const { kind, name } = workflow?.wait ?? {};
    this.#what = what;
    this.#parts = parts;
    this.history = new History(parts.journal, kind === "call" ? undefined : name);
    this.#isBeforeCall = kind === "call";
    this.#guardsWrites = workflow !== undefined || (holds && !readYield(parts.journal));
    this.outline = new Outline(what, parts.journal);
    for (const one of what.corrections ?? []) {
      const past = this.history.get(one.slot);
      if (one.kind === "reserved") this.history.reserve(one.slot, one.place);
      else if (one.kind === "removed" && past) this.#skip([past], one.place);
    }
  }

  /** Whether a workflow has yet to ask for a record, or for the wait at which it stopped. */
  get isBehind(): boolean {
    return this.#what.options.workflow === true && this.history.missing.size > 0;
  }

  /** Whether an earlier attempt has run the current code, so that its output is not repeated. */
  get isRepeating(): boolean {
    return this.#isBeforeCall || this.isBehind;
  }

  /** The first choices about edits, and the last, which may run a task. */
  get decision(): string | undefined {
    const all = [...this.#decisions];
    const more = all.length - DECISIONS_MAX;
    if (more > 1) all.splice(DECISIONS_MAX - 1, more, `makes ${more} more choices`);
    return all.length === 0 ? undefined : all.join(", then ");
  }

  /** The number of top-level tasks that the method has asked for. */
  get position(): number {
    return this.#position;
  }

  /** Whether the task of this slot is skipped at the point that the method has come to. */
  isSkipped(slot: string): boolean {
    return this.history.isSkippedAt(slot, this.#passed.result);
  }

  /** The slot whose records and key this task uses. */
  slotOf({ slot }: Task): string {
    const meant = this.history.pairOf(slot) ?? slot;
    if (stemOf(meant) !== stemOf(slot)) this.#paired.set(stemOf(meant), slot);
    return meant;
  }

  /**
   * Notes that the method has asked for a task. `number` is that of its recorded outcome. Throws
   * {@link Halt} if that was skipped, because the task may be another one of the same name.
   */
  reach(task: Task, number: number | undefined): void {
    const { slot, around, role } = task;
    if (role !== "changed" && this.isSkipped(slot) && this.history.pairOf(slot) === undefined) {
      if (!this.#accepts) throw this.#parts.run.abandon(movedStep(this.#what.name, task));
      this.#decisions.add(`gives ${nameOf(task)} its recorded result`);
      this.history.pair(slot, slot);
    }
    if (around === undefined && role !== "changed") this.#position += 1;
    if (number !== undefined && isWait(task)) this.#waits.add(number);
    if (this.#accepts) this.#places.note(task, this.lastDelivered, this.history.get(slot), number);
    if (task.call && this.#places.isLate(slot))
      this.#show(task, slot, "was made at an earlier point");
    this.history.reach(slot, number !== undefined);
    this.#review();
  }

  /** Notes that the method gets the outcome of a task. */
  deliver(task: Task, isNewResult: boolean, number = 0): void {
    this.#isPastPreview ||= isNewResult && task.around === undefined;
    this.lastDelivered = number;
    this.#passed.result = Math.max(this.#passed.result, number);
    if (isWait(task)) {
      this.#passed.wait = number;
      this.#paired.clear();
    }
    this.#late.delete(task);
    this.#review();
  }

  /**
   * Keeps a recorded result back while an earlier one is missing: that of a wait, where removed
   * steps are skipped, and any other while an added task could lose its branch a race.
   */
  holdOf(number: number): Promise<void> | undefined {
    if (!this.#isEarly(number)) return undefined;
    return new Promise((release) => {
      this.#heldResult = { number, release };
      this.#review();
    });
  }

  /** Holds a task that has no result. Rejects with {@link Halt} if the call is parked. */
  admit(task: Task): Promise<Verdict> | undefined {
    this.#isBeforeCall = false;
    if (this.#isNew(task)) this.#checkRepetition(task);
    if (!this.#mustHold(task)) return undefined;
    return new Promise((resolve, reject) => {
      const end: Held["end"] = (verdict) => {
        this.#held.delete(held);
        if (verdict instanceof Halt) reject(verdict);
        else resolve(verdict);
      };
      const held = { task, end };
      if (this.history.isInserted(task.slot)) this.#runLate(held);
      else this.#held.add(held);
      this.#review();
    });
  }

  /** Called before an effect starts. A check ends here. */
  beginEffect(task: Task): void {
    if (this.#what.call.terms?.isCheck !== true) return;
    if ((this.isBehind || this.#accepts) && !this.#isPastPreview) {
      this.#decisions.add(`is not checked beyond ${nameOf(task)}, which has no result yet`);
    }
    throw this.#parts.run.abandon(new Replayed());
  }

  /** Parks a workflow whose method has ended before its records did. */
  checkEnd(thrown: { readonly error: unknown } | undefined): void {
    if (this.#parts.run.abandonment !== undefined || !this.isBehind || this.#skipSleeps()) return;
    if (this.#accepts && (thrown === undefined || isOaaSError(thrown.error))) {
      if (!this.#correct(this.#places.ofRemoved(this.#missing))) this.#skip(this.#missing, NEVER);
    } else if (thrown !== undefined) {
      this.park(`has thrown "${messageOf(thrown.error)}"`, thrown.error);
    } else if (this.#isReverted) this.#skip(this.#missing, NEVER);
    else this.park("has returned");
  }

  /** Abandons the run. `event` says what the method has done instead of reaching the records. */
  park(event: string, cause?: unknown): Halt {
    return this.#parts.run.abandon(earlyEnd(this.#what.name, event, this.#missing, cause));
  }

  get #missing(): readonly PastTask[] {
    return this.isBehind ? [...this.history.missing.values()] : [];
  }

  /** Whether an operator's acceptance covers the next choice. Only workflows have a dry run. */
  get #accepts(): boolean {
    const { call, options } = this.#what;
    return call.terms?.acceptsCode === true && !(options.workflow === true && this.#isPastPreview);
  }

  /** Whether this very code has written all that is missing. */
  get #isUnchanged(): boolean {
    const { journal } = this.#parts;
    return this.isBehind && this.#missing.every(({ record }) => isSameCode(record, journal));
  }

  get #added(): readonly Held[] {
    return [...this.#held].filter(({ task }) => this.#isNew(task));
  }

  /**
   * Whether only a wait is new, and the method is past the place of every missing step. The last
   * attempt was then cut off just before that wait.
   */
  get #isBeforeWait(): boolean {
    if (this.#heldResult !== undefined) return false;
    const isPassed = ({ state, record, number }: PastTask): boolean =>
      state === "finished" && record.role === "step" && number < this.#passed.result;
    return [...this.#held].every(({ task }) => isWait(task)) && this.#missing.every(isPassed);
  }

  /** Whether the text of the method shows that all missing tasks are steps without a successor. */
  get #isReverted(): boolean {
    const next = this.#added.map(({ task }) => task);
    const isRemoved = (past: PastTask): boolean =>
      past.state === "finished" && this.outline.isOnlyRemoved(past, next);
    return this.isBehind && this.#heldResult === undefined && this.#missing.every(isRemoved);
  }

  /** Ends the replay, so that the host repeats it with these corrections; false if it cannot. */
  #correct(corrections: readonly Correction[]): boolean {
    const [first] = corrections;
    if (first === undefined || this.#isPastPreview || this.#isCorrected(first)) return false;
    this.#parts.run.abandon(new WrongGuess([...(this.#what.corrections ?? []), ...corrections]));
    return true;
  }

  #isCorrected(correction: Correction): boolean {
    return this.#what.corrections?.some((one) => isDeepStrictEqual(one, correction)) === true;
  }

  /** The records that earlier replays have found not to belong to the call of this slot. */
  #refutedTwinsOf(slot: string): readonly (string | undefined)[] {
    const all = this.#what.corrections ?? [];
    return all.flatMap((one) => (one.kind === "added" && one.slot === slot ? [one.twin] : []));
  }

  /** Throws {@link Halt} if a new call has the argument of a record that another call has got. */
  #checkRepetition(task: Task): void {
    const slot = this.#paired.get(stemOf(task.slot));
    if (slot === undefined) return;
    // A refuted guess remains if it was stored, as before a write to another object.
    const isGuess = this.#guesses.has(slot) || this.#refutedTwinsOf(slot).length > 0;
    const twin = this.history.pairOf(slot);
    if (isGuess && this.#correct([{ kind: "added", slot, twin }])) throw new Halt();
    if (isGuess || !this.#accepts)
      throw this.#parts.run.abandon(insertedCall(this.#what.name, task));
    this.#decisions.add(`makes ${nameOf(task)} a second time`);
  }

  #isNew({ slot }: Task): boolean {
    return (this.history.get(slot)?.state ?? "finished") === "finished";
  }

  #mustHold(task: Task): boolean {
    return (task.around === undefined && this.isBehind) || this.#twinOf(task) !== undefined;
  }

  #twinOf(task: Task): PastTask | undefined {
    if (!this.#guardsWrites || task.role !== undefined || !this.#isNew(task)) return undefined;
    return this.history.unreachedWrites().find((past) => isTwin(task, past));
  }

  #isEarly(number: number): boolean {
    if (!this.isBehind || this.#parts.run.abandonment !== undefined) return false;
    const [first] = this.history.missing.values();
    if (number <= Math.max(first?.number ?? 0, this.lastDelivered, this.#released)) return false;
    return this.#waits.has(number) || this.#late.size > 0 || this.#added.length > 0;
  }

  /**
   * Releases what need not be held any longer. `idleMs` is how long the method has been at rest.
   */
  #review(idleMs = 0): void {
    const { run } = this.#parts;
    this.#stopTick?.();
    this.#stopTick = undefined;
    for (const { task, end } of this.#held) {
      if (!this.#mustHold(task)) end("run");
      else if (run.abandonment !== undefined) end(new Halt());
    }
    if (this.#heldResult !== undefined && !this.#isEarly(this.#heldResult.number)) {
      this.#heldResult.release();
      this.#heldResult = undefined;
    }
    if (this.#held.size === 0 && this.#heldResult === undefined) return;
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
    const held = [...this.#held].map(({ task }) => task);
    let hasMoved = !run.waits.isEmpty || isBusy(held);
    try {
      // Only an inserted child can come before the missing tasks, so no other one is awaited.
      if (!hasMoved || (this.#late.size === 0 && isResting(held))) hasMoved = this.#choose(idleMs);
      else if (isResting(held)) this.#passBesideInserted();
    } catch (cause: unknown) {
      // The call is parked, or the journal has no room for the mark of a choice.
      run.abandon(cause);
    }
    this.#review(hasMoved ? 0 : idleMs);
  }

  /** Makes one choice for a method that is at rest. Returns false if it is too early for any. */
  #choose(idleMs: number): boolean {
    const { run } = this.#parts;
    const { world, call } = this.#what;
    if (run.abandonment !== undefined || (idleMs >= STUCK_MS && this.#skipSleeps())) return true;
    // Unchanged code may pause in one branch for as long as its method may run.
    const pauseMs = Math.min(run.ownMs ?? STUCK_MS, world.replayPauseMsMax ?? Infinity);
    // A check does not wait for that, because it looks only for edits.
    if (this.#isUnchanged && call.terms?.isCheck === true) run.abandon(new Replayed());
    if (this.#isUnchanged && idleMs < pauseMs) return false;
    if (this.#passHarmless() || (this.decision !== undefined && this.#acceptPair())) return true;
    const result = this.#heldResult?.number;
    // A rest before each of a thousand recorded results would outlast the check and the attempt.
    if (idleMs < STUCK_MS && !(this.#wasStuck && result !== undefined)) return false;
    this.#wasStuck = true;
    const [added] = this.#added;
    const hasNoSuccessor = added === undefined || this.#isBeforeWait || this.#isReverted;
    if (hasNoSuccessor) this.#skipRemoved(result);
    else if (result !== undefined && !(this.#accepts && this.#waits.has(result))) {
      if (!this.#acceptPair()) this.#released = result;
    } else if (!this.#acceptPair() && !this.#acceptAdded(added)) this.#parkAt(added.task);
    return true;
  }

  /**
   * Moves a branch on beside an inserted task, which may be a child that waits for that branch.
   * Nothing is skipped, because the missing tasks may come after the inserted one.
   */
  #passBesideInserted(): void {
    if (this.#passHarmless() || this.#acceptPair()) return;
    const known = [...this.#held].find(({ task }) => !this.#isNew(task));
    const [first] = this.#added;
    if (first !== undefined && this.#accepts && this.#parts.journal.hasSeed) {
      this.#insert(first);
    } else if (this.#heldResult !== undefined) this.#released = this.#heldResult.number;
    else if (known !== undefined) this.#runLate(known);
    else if (first !== undefined) this.#parkAt(first.task);
  }

  /** Lets the first added task pass that has no effect: a marker, or a readonly call. */
  #passHarmless(): boolean {
    const { run, calls } = this.#parts;
    const held = this.#added
      .filter(({ task }) => !this.isBehind || !this.history.followsEqual(task.slot))
      .find(
        ({ task, isReadonly }) =>
          task.role === "changed" || (isReadonly ?? task.call !== undefined),
      );
    if (held === undefined) return false;
    if (held.task.call === undefined) held.end("passed");
    else if (held.isReadonly === true) this.#runLate(held);
    else {
      run.waits.track(calls.askReadonly(held.task.call)).then(
        (isReadonly) => (held.isReadonly = isReadonly),
        (cause: unknown) => run.abandon(cause),
      );
    }
    return true;
  }

  #runLate({ task, end }: Held): void {
    this.#late.add(task);
    end("run");
  }

  /** Unchanged code leaves a sleep out when its time has passed: `if (at > Date.now())`. */
  #skipSleeps(): boolean {
    const missing = this.#missing;
    if (!this.#isUnchanged || missing.some(({ record }) => record.role !== "sleep")) return false;
    for (const past of missing) this.history.skip(past, NEVER);
    return true;
  }

  /**
   * Skips finished tasks. The method has come to a wait or an open task, and asks for nothing new,
   * so they were removed and not renamed. `result` is the number of that wait if it has ended.
   */
  #skipRemoved(result: number | undefined): void {
    const { run, journal } = this.#parts;
    const removed = this.#missing.filter(({ number }) => result === undefined || number < result);
    const before = result ?? journal.lastNumber + 1;
    const effects = removed.filter(
      ({ state, slot }) => state !== "finished" || this.history.followsEqual(slot),
    );
    const [stop] = this.#held;
    // Without a wait in between, an equal call that comes later is the same one in another order.
    const isAtWait = result !== undefined || [...this.#held].some(({ task }) => isWait(task));
    if (this.#accepts && isAtWait && this.#correct(this.#places.ofRemoved(removed))) return;
    if (effects.length === 0 && !run.hasEnded) this.#skipFinished(removed, before);
    else if (this.#accepts) this.#skip(removed, isAtWait ? before : NEVER);
    else if (result !== undefined) this.#released = result;
    else if (stop === undefined || run.hasEnded) this.park("has ended");
    else run.abandon(removedTask(this.#what.name, stop.task, effects));
  }

  /** Parks instead if one of these steps may come back under another name. */
  #skipFinished(removed: readonly PastTask[], before: number): void {
    for (const past of removed) {
      const successor = this.outline.successorOf(past, this.history);
      if (successor === undefined) continue;
      if (!this.#accepts)
        throw this.#parts.run.abandon(renamedStep(this.#what.name, past, successor));
      this.#decisions.add(`takes ${JSON.stringify(successor)} for a new step, which will run`);
    }
    this.#skip(removed, before);
  }

  #skip(removed: readonly PastTask[], before: number): void {
    for (const past of removed) {
      this.#decisions.add(`skips ${pastNameOf(past)}`);
      this.history.skip(past, before);
    }
  }

  /** Pairs an added call or send with a recorded one, unless a wait lies between them. */
  #acceptPair(): boolean {
    if (!this.#accepts) return false;
    const missing = this.#missing;
    const waits = [...this.#waits, ...missing.filter(mayBeWait).map(({ number }) => number)];
    const next = Math.min(...waits.filter((number) => number > this.#passed.wait));
    const near = missing.filter(({ number }) => number >= this.#passed.wait && number < next);
    for (const { task, end } of this.#added) {
      // A record that a concurrent branch has taken does not show that this call is an added one.
      const refuted = this.#refutedTwinsOf(task.slot);
      if (refuted.some((slot) => slot === undefined || this.history.isUnreached(slot))) continue;
      const twins = near.filter((past) => isTwin(task, past));
      const isTop = task.around === undefined && this.isBehind;
      const twin = isTop ? this.#places.nearest(task, twins) : this.#twinOf(task);
      if (twin === undefined) continue;
      this.#show(task, twin.slot, "had another argument");
      this.history.pair(task.slot, twin.slot);
      this.history.reach(twin.slot, false);
      this.#guesses.add(task.slot);
      end("paired");
      return true;
    }
    return false;
  }

  /** Tells the operator which record a call gets, once for each line of the code. */
  #show(task: Task, slot: string, difference: string): void {
    const start = `gives ${placedNameOf(task)} the result of recorded call `;
    if ([...this.#decisions].some((one) => one.startsWith(start))) return;
    const all = this.history.slotsLike(slot);
    this.#decisions.add(`${start}${all.indexOf(slot) + 1} of ${all.length}, which ${difference}`);
  }

  #acceptAdded(held: Held): boolean {
    const { task } = held;
    // Without a seed, the key of an open call takes no other argument, so it cannot be paired.
    const start = `start of ${task.callee?.method} on ${task.callee?.target}`;
    if (!this.#accepts || this.#missing.some((past) => titleOf(past) === start)) return false;
    if (this.#correct(this.#places.ofAdded(task))) return true;
    if (isWait(task)) {
      this.#decisions.add(lateRun(task, this.#missing));
      // The attempts after a wait are not accepted, so they must find nothing missing.
      this.#skip(this.#missing, NEVER);
    } else this.#insert(held);
    return true;
  }

  /** Runs an added task although recorded ones are missing. */
  #insert(held: Held): void {
    this.#decisions.add(lateRun(held.task, this.#missing));
    this.#isPastPreview = true;
    this.history.insert(held.task.slot);
    this.#runLate(held);
  }

  #parkAt(task: Task): void {
    const { name } = this.#what;
    const twin = this.isBehind ? undefined : this.#twinOf(task);
    const error = twin ? changedArgument(name, task, twin) : addedTask(name, task, this.history);
    this.#parts.run.abandon(error);
  }
}

/** The records of older runners do not tell a step from a wait. */
function mayBeWait({ slot, record }: PastTask): boolean {
  return record.role !== "step" && !slot.startsWith(RESERVED_PREFIX);
}
