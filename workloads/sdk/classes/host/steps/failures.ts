// The failures of steps, other than OaaSError. One that escapes the method is not recorded, so the
// step runs again. If the method starts a different effect instead, the failure is recorded first,
// and every retry gets it again: a step must not succeed after its compensation.
//
// A method may ask for a failed step again, so the failures of each step are numbered.
//   $!DIGEST.N          its Nth failure ("handled")
//   $!DIGEST.N.T        the Tth failed attempt before that one ("tried")
//   $!DIGEST.N.retried  withdraws the Nth failure
//   $!DIGEST.N.kept     forbids that, if the failure was recorded before its compensation began
import type { AttemptReport, Failure } from "#api/workload/oaas/calls/attempts.ts";
import type { StepFacts, StepRecord } from "#api/workload/oaas/calls/step-records.ts";
import { stepTitleOf } from "#api/workload/oaas/calls/step-records.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { isLockConflict } from "../../../errors.ts";
import { cutMessage, decodeError, encodeError } from "../error-codec.ts";
import { causeChainOf, failureOf, isOverLimit } from "../failure.ts";
import { digestOf } from "../nested/keys.ts";
import { outcomeOf } from "../nested/outcomes.ts";
import { Halt, type Run } from "../run.ts";
import type { Scope } from "./bodies.ts";
import type { Journal } from "./journal.ts";
import { RESERVED_PREFIX } from "./options.ts";
import { briefRecord, type Task } from "./task.ts";

const FOLLOWED =
  "another step or call began after this failure; a step with the option attempts retries first";
/** The note of a failure that was already compensated when it was recorded. */
const KEPT = "kept";

/** One failure of a task. */
export interface StepFailure {
  readonly task: Task;
  readonly error: unknown;
  readonly name: string;
  readonly record: StepRecord;
  /** The write of the failure's record. Set when that write begins, and for a replayed failure. */
  recording?: Promise<void>;
  /**
   * Set when the method starts another task after the failure, and together with `isCompensated`.
   */
  isFollowed?: true;
  /**
   * Set when a later task may be a refund. With `finalErrors` that is any other task. Otherwise it
   * is a call or write after the failure of a nested call.
   */
  isCompensated?: true;
  /** The write of the failure's "kept" record. Set when that write begins. */
  keeping?: Promise<void>;
}

/** The failures of one attempt. */
export class Failures {
  readonly #run: Run;
  readonly #journal: Journal;
  readonly #warn: (message: string) => void;
  /** How often each slot has failed. */
  readonly #counts = new Map<string, number>();
  /** The failures that were thrown into the method, the oldest first. */
  readonly #thrown: StepFailure[] = [];
  /** The step that each error has come from. For nested steps, the innermost one is kept. */
  readonly #origins = new Map<unknown, Failure>();
  /** The longest `delay` of the steps that the next attempt retries. */
  #retryDelayMs: number | undefined;
  #forget: readonly string[] = [];
  #whyFinal: string | undefined;

  constructor(run: Run, journal: Journal, warn: (message: string) => void) {
    this.#run = run;
    this.#journal = journal;
    this.#warn = warn;
  }

  /** The recorded failure that this task gets, if there is one. */
  replay(task: Task): StepFailure | undefined {
    for (;;) {
      const name = this.#nextName(task);
      const record = this.#journal.get(name);
      if (record === undefined) return undefined;
      this.#count(task);
      if (this.#journal.get(`${name}.retried`) !== undefined) continue;
      const error = decodeError(record.error);
      this.noteOrigin(task, error, record);
      const failure: StepFailure = { task, error, name, record, recording: Promise.resolve() };
      if (this.#isKept(name)) failure.isFollowed = failure.isCompensated = true;
      return failure;
    }
  }

  /** Registers the failure of a task. Throws {@link Halt} if the task has attempts left. */
  async add(task: Task, error: unknown, facts: StepFacts): Promise<StepFailure> {
    const { attempts } = task.options;
    const name = this.#nextName(task);
    const about = {
      ...facts,
      of: task.slot,
      step: task.callee === undefined ? (task.title ?? task.slot) : undefined,
    };
    const tries = this.#triesOf(name).length + 1;
    const isCounted = attempts !== undefined && !isLockConflict(error);
    this.noteOrigin(task, error, about);
    if (isCounted && tries < attempts && !isOverLimit(error)) {
      await this.#journal.add(`${name}.${tries}`, task.label, briefRecord("tried", about, error));
      this.#delay(task);
      throw this.#run.hasEnded ? new Halt() : this.#run.abandon(error, "step-retry");
    }
    this.#count(task);
    // The method may pass the message to a call, whose key must be the same in a replay.
    cutMessage(error);
    const encoded = encodeError(error, this.#warn);
    const record = { ...about, kind: "handled" as const, note: "", json: "null", error: encoded };
    const failure: StepFailure = { task, error, name, record };
    if (isCounted) await this.#record(failure);
    return failure;
  }

  /** Notes that this failure is being thrown into the method. */
  deliver(failure: StepFailure): void {
    this.#thrown.push(failure);
  }

  /**
   * Marks the thrown failures as followed. Called when the method starts a step, a nested call or a
   * write, also a replayed one.
   */
  follow(slot: string, isStep: boolean): void {
    for (const failure of this.#thrown) {
      failure.isFollowed = true;
      const { callee, slot: failed } = failure.task;
      const mayRefund = this.#journal.hasFinalErrors || (callee !== undefined && !isStep);
      if (mayRefund && failed !== slot) failure.isCompensated = true;
    }
  }

  /**
   * The unrecorded failures that a new effect may react to. A retry of the failed task is no
   * reaction.
   */
  before(slot: string, parent: Scope | undefined): readonly StepFailure[] {
    return this.#thrown.filter(
      ({ task, name }) =>
        task.parent === parent && task.slot !== slot && this.#journal.get(name) === undefined,
    );
  }

  /** Records these failures in their order, so that a crash leaves no gap in their numbers. */
  async recordAll(failures: readonly StepFailure[]): Promise<void> {
    for (const failure of failures) await this.#record(failure);
  }

  /** The recorded failures that were compensated, but have no "kept" mark yet. */
  unkept(): readonly StepFailure[] {
    return this.#thrown.filter(
      ({ name, recording, isCompensated }) =>
        isCompensated === true && recording !== undefined && !this.#isKept(name),
    );
  }

  /**
   * Stores the "kept" marks, because a later attempt may skip the compensation or fail before it.
   */
  async keepAll(): Promise<void> {
    for (const failure of this.unkept()) {
      await failure.recording;
      if (!this.#isKept(failure.name)) await (failure.keeping ??= this.#mark(failure, "kept"));
    }
  }

  /**
   * Resets the failure counts of the slots inside a failed step, so that its next run finds their
   * records as a new attempt would.
   */
  reset(slots: readonly string[]): void {
    for (const slot of slots) this.#counts.delete(slot);
  }

  /**
   * Handles an error other than OaaSError that has left the method. Returns whether a retry is
   * useless, because the error is a recorded failure or a permanent refusal.
   *
   * If the call does not hold its object, the record of that failure is withdrawn, so that the task
   * runs again. For an error of the method itself, the last failure is withdrawn. A failure that
   * `isCompensated` stays.
   */
  async escape(error: unknown, holds: boolean): Promise<boolean> {
    const chain = causeChainOf(error);
    const escaped = this.#thrown.filter((one) => chain.includes(one.error));
    for (const { task } of escaped) this.#delay(task);
    const suspects = escaped.length > 0 || holds ? escaped : this.#thrown.slice(-1);
    const recorded = suspects.filter(({ recording }) => recording !== undefined);
    const final = recorded.filter(
      ({ task, isCompensated }) =>
        holds || isCompensated === true || task.options.attempts !== undefined,
    );
    if (final.length > 0) {
      const unhandled = final.filter(({ isFollowed }) => isFollowed !== true);
      this.#forget = unhandled.flatMap(({ name }) => [name, ...this.#triesOf(name)]);
      if (escaped.length > 0 && unhandled.length < final.length) this.#whyFinal = FOLLOWED;
      return escaped.length > 0;
    }
    const refusals = escaped.map((one) => one.error).filter((one) => one instanceof GrpcFailure);
    this.#whyFinal = refusals.find((one) => isPermanent(one, holds))?.code;
    if (this.#whyFinal !== undefined) return true;
    for (const failure of recorded) await this.#mark(failure, "retried");
    return false;
  }

  noteOrigin(task: Task, error: unknown, facts: StepFacts): void {
    if (this.#origins.has(error)) return;
    const { failure = failureOf(error, task.site), startedAtMs, endedAtMs } = facts;
    const step = stepTitleOf(task.title ?? task.slot, task.callee);
    this.#origins.set(error, { ...failure, step, startedAtMs, endedAtMs });
  }

  /** The part of the attempt's report that describes the error which has ended it. */
  reportOf(
    error: unknown,
  ): Pick<AttemptReport, "failure" | "forget" | "retryDelayMs" | "whyFinal"> {
    const [origin] = causeChainOf(error).flatMap((one) => this.#origins.get(one) ?? []);
    const own = failureOf(error);
    const failure = { ...origin, ...own, source: origin?.source ?? own.source };
    return {
      failure,
      forget: this.#forget,
      retryDelayMs: this.#retryDelayMs,
      whyFinal: this.#whyFinal,
    };
  }

  #record(failure: StepFailure): Promise<void> {
    const { name, task, record, isCompensated } = failure;
    const note = isCompensated === true ? KEPT : "";
    return (failure.recording ??= this.#journal.add(name, task.label, { ...record, note }));
  }

  #mark({ name, task, record }: StepFailure, kind: "retried" | "kept"): Promise<void> {
    const { step, target, method } = record;
    const marker: StepRecord = { kind, note: "", json: "null", step, target, method };
    return this.#journal.add(`${name}.${kind}`, task.label, marker);
  }

  #isKept(name: string): boolean {
    return (
      this.#journal.get(name)?.note === KEPT || this.#journal.get(`${name}.kept`) !== undefined
    );
  }

  #delay({ options: { delay } }: Task): void {
    if (delay !== undefined)
      this.#retryDelayMs = Math.max(this.#retryDelayMs ?? 0, Math.ceil(delay));
  }

  #nextName({ slot }: Task): string {
    const count = this.#counts.get(slot) ?? 0;
    return `${RESERVED_PREFIX}!${digestOf([slot]).toString("base64url")}.${count + 1}`;
  }

  #count({ slot }: Task): void {
    this.#counts.set(slot, (this.#counts.get(slot) ?? 0) + 1);
  }

  #triesOf(name: string): readonly string[] {
    const names: string[] = [];
    while (this.#journal.get(`${name}.${names.length + 1}`) !== undefined) {
      names.push(`${name}.${names.length + 1}`);
    }
    return names;
  }
}

/**
 * Whether a nested call fails in this way in every attempt. A cycle persists only if the call holds
 * its object.
 */
function isPermanent(error: GrpcFailure, holds: boolean): boolean {
  return outcomeOf(error) === "failed" || (holds && error.code === "CALL_CYCLE");
}
