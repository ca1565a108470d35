// The steps and nested calls of one attempt of a durable call. If an earlier attempt has recorded
// one of them, its record is returned and it does not run. Steps are found by name, not by
// position, so an attempt may take another path than the one before it.
import type { StepFacts, StepRecord } from "#api/workload/oaas/calls/step-records.ts";

import { isLockConflict, needsRollout } from "../../../errors.ts";
import type { StepOptions } from "../../api/step.ts";
import { FailedCall, isOaaSError } from "../../errors.ts";
import { decodeValue } from "../../state/revive.ts";
import { encodeValue } from "../../state/values.ts";
import { encodeError, ERROR_HEADER, errorOfAnswer, messageOf } from "../error-codec.ts";
import { failureOf } from "../failure.ts";
import type { MethodCall } from "../method-call.ts";
import { argumentOf, digestOf, storedAliasesOf, uuidOf } from "../nested/keys.ts";
import type { Callee, NestedCalls } from "../nested/nested-calls.ts";
import { Halt, type Run } from "../run.ts";
import { Bodies, type Scope, type StepBody } from "./bodies.ts";
import { Delivery } from "./delivery.ts";
import { Failures, type StepFailure } from "./failures.ts";
import { Journal, type StoreRecord } from "./journal.ts";
import { OpenTasks } from "./open-tasks.ts";
import { assertStep, RESERVED_PREFIX } from "./options.ts";
import { Reads } from "./reads.ts";
import { briefRecord, type Settled, type Task, type TaskGate } from "./task.ts";

interface StoredCall {
  readonly id: string;
  readonly acceptedAtMs: number;
  readonly records: ReadonlyMap<string, Uint8Array>;
}

/** The steps of one attempt. Its requests throw {@link Halt} where the run is abandoned. */
export class Steps {
  readonly journal: Journal;
  readonly failures: Failures;
  readonly openTasks: OpenTasks;
  readonly reads: Reads;
  /** Set by a workflow before its method starts. */
  gate: TaskGate | undefined;
  /** Called when the function of a step has failed. Set before the method starts. */
  onStepFailed: ((name: string) => void) | undefined;
  readonly #what: MethodCall;
  readonly #run: Run;
  readonly #nested: NestedCalls;
  readonly #bodies: Bodies;
  readonly #delivery: Delivery;
  /**
   * The inputs of the keys of steps. Without a seed they include the time of acceptance, because
   * callers may reuse an id once its result has expired.
   */
  readonly #identity: readonly (string | number)[];
  readonly #warn: (message: string) => void;
  readonly #holds: boolean;
  /**
   * The slots that this attempt has begun. A slot is released if its task fails without a result.
   */
  readonly #taken = new Set<string>();
  /** The requests that have not settled. */
  readonly #open = new Set<Promise<unknown>>();
  /**
   * Whether this attempt has got further than any earlier one. `#perform` sets it when the method
   * gets a new outcome and waits for nothing else.
   */
  #isAhead: boolean;
  /** The top-level steps that have begun since `#isAhead` was set. */
  readonly #newSteps = new Set<string>();

  private constructor(what: MethodCall, run: Run, nested: NestedCalls, stored: StoredCall) {
    const { world, ref } = what;
    const { id, acceptedAtMs, records } = stored;
    this.#what = what;
    this.#run = run;
    this.#nested = nested;
    this.#holds = what.call.terms?.holds === true;
    this.#isAhead = what.call.durable?.attempt === 1;
    this.#delivery = new Delivery((number) =>
      !run.waits.isEmpty && this.journal.hasUnreachedBefore(number) ? run.waits.ended() : undefined,
    );
    const seed = what.call.terms?.seed;
    this.#identity =
      seed !== undefined ? [seed] : [world.namespace, ref.cls, ref.id, id, acceptedAtMs];
    this.#warn = (message) => world.warn(message, ref);
    this.#bodies = new Bodies(what, run, id, () => nested.withdraw());
    this.openTasks = new OpenTasks(what, id);
    const store: StoreRecord = async (name, bytes, send) => {
      const { isCancelled } = await world.recordStep(ref, id, name, bytes, run.signal, send);
      if (isCancelled) this.#bodies.cancel();
    };
    this.journal = new Journal(run, records, store, what.call.terms);
    this.reads = new Reads(this.journal, this.#warn);
    this.failures = new Failures(run, this.journal, this.#warn);
  }

  /** Loads what earlier attempts have recorded. */
  static async open(what: MethodCall, run: Run, nested: NestedCalls): Promise<Steps> {
    const { name, world, ref } = what;
    const { id, durable } = what.call;
    if (id === undefined || durable === undefined) {
      throw needsRollout(`${name} is durable, but the data pod does not know that yet`);
    }
    const records =
      durable.attempt === 1 ? new Map<string, Uint8Array>() : await world.listSteps(ref, id);
    return new Steps(what, run, nested, { ...durable, id, records });
  }

  /** The innermost step that the calling code belongs to, even if that has ended. */
  get scope(): Scope | undefined {
    return this.#bodies.scope;
  }

  /** The running step that the calling code belongs to. */
  get current(): string | undefined {
    return scopesOf(this.#bodies.scope).find(({ state }) => state === "running")?.name;
  }

  /** Runs or replays a step of the author. Throws for a name that this attempt has used. */
  async step(name: string, body: StepBody, options: StepOptions = {}): Promise<unknown> {
    assertStep(name, options);
    const label = `step ${JSON.stringify(name)}`;
    this.assertUnused(name, label);
    const around = this.#bodies.scope;
    const root = around?.root ?? name;
    if (around === undefined && this.#isAhead) this.#newSteps.add(name);
    const scope: Scope = { name, root, around, inner: [], open: new Set(), state: "running" };
    const effect = (): Promise<unknown> =>
      this.#bodies.run(scope, body, this.#keyOf(name), options).catch((cause: unknown) => {
        this.onStepFailed?.(name);
        throw cause;
      });
    const task: Task = { slot: name, label, around, options, site: new Error(label), effect };
    return await this.#track(around, this.#perform(task, scope.inner));
  }

  /**
   * A nested call. It is named after its target, method and argument, and the step around it, so
   * neither skipped steps nor the order of concurrent calls change its key. Equal calls are
   * numbered.
   */
  async invoke(call: Callee): Promise<unknown> {
    const { target, method, json } = call;
    const around = this.#bodies.scope;
    // The partition is left out: that of a Hashed object changes when its slot moves.
    const slot = this.nextSlot([target.cls, target.id, method, argumentOf(this.#what, json)]);
    const label = `the call of ${method} on ${target}`;
    const callee = { target: target.toString(), method };
    const isNew = around === undefined ? this.#isAhead : this.#newSteps.has(around.root);
    const effect = (name: string): Promise<unknown> =>
      this.#nested.call({
        ...call,
        key: this.#keyOf(name),
        aliases: storedAliasesOf(this.#what),
        name: slot,
        within: around?.root,
        mayHaveRun: !isNew,
        onSealed: (error) => this.journal.add(name, label, briefRecord("failed", callee, error)),
      });
    const task: Task = { slot, label, around, options: {}, callee, site: new Error(label), effect };
    return await this.#track(around, this.#perform(task, []));
  }

  /** Runs or replays a wait or a send of a workflow. */
  async perform(
    given: Pick<Task, "slot" | "label" | "title" | "role" | "send" | "effect">,
  ): Promise<unknown> {
    const around = this.#bodies.scope;
    const task = { ...given, around, options: {}, site: new Error(given.label) };
    return await this.#track(around, this.#perform(task, []));
  }

  /** Throws if this attempt has used the name of a step or a wait. */
  assertUnused(name: string, label: string): void {
    if (!this.#taken.has(name)) return;
    throw new Error(`${label} is used twice in one call: in a loop, put an id into the name`);
  }

  /** The slot of the next task that these parts and the step around it identify. */
  nextSlot(parts: readonly string[]): string {
    const digest = digestOf([this.#bodies.scope?.name ?? "", ...parts]);
    const equal = `${RESERVED_PREFIX}${digest.toString("base64url")}`;
    let count = 1;
    while (this.#taken.has(`${equal}.${count}`)) count += 1;
    return `${equal}.${count}`;
  }

  /** Runs an effect that leaves no record, such as a write to another object. */
  async write<T>(label: string, effect: () => Promise<T>): Promise<T> {
    const task = { slot: label, label, around: this.#bodies.scope };
    const write = async (): Promise<T> => {
      this.#begin(task, false);
      await this.#admit(task);
      return await effect();
    };
    return await this.#track(task.around, write());
  }

  /** Throws {@link Halt} if the calling code may start no further request, not even a read. */
  assertAlive(): void {
    const { scope } = this.#bodies;
    try {
      this.#run.assertAlive(scope !== undefined);
    } catch (cause: unknown) {
      if (cause instanceof Halt) scope?.stop?.(cause);
      throw cause;
    }
  }

  /** Resolves when every running step and nested call has ended and is recorded. */
  async drain(): Promise<void> {
    while (this.#open.size > 0) await Promise.allSettled(this.#open);
  }

  close(): void {
    this.#bodies.close();
    this.openTasks.close();
  }

  /**
   * Tracks a request until it settles. A halted request never settles for the method, so the step
   * around it is halted too.
   */
  async #track<T>(around: Scope | undefined, request: Promise<T>): Promise<T> {
    const sets = [this.#open, ...scopesOf(around).map(({ open }) => open)];
    for (const open of sets) open.add(request);
    try {
      return await request;
    } catch (cause: unknown) {
      if (cause instanceof Halt) around?.stop?.(cause);
      throw cause;
    } finally {
      for (const open of sets) open.delete(request);
    }
  }

  /**
   * Replays or executes a task. If it fails without a result, its slot and the `inner` ones are
   * released. When the method tries it again, they find their records, as in the next attempt.
   */
  async #perform(task: Task, inner: readonly string[]): Promise<unknown> {
    const { slot, around } = task;
    this.#begin(task, task.callee === undefined);
    this.#taken.add(slot);
    for (const scope of scopesOf(around)) scope.inner.push(slot);
    const replayed = this.#replay(task);
    this.gate?.reach(task);
    const end = await (replayed ?? this.#execute(task));
    const isAlone = around === undefined && this.#open.size === 1 && this.#run.waits.isEmpty;
    if (replayed === undefined && isAlone) this.#isAhead = true;
    if ("kind" in end) return this.#resultOf(task, end);
    for (const one of [slot, ...inner]) this.#taken.delete(one);
    this.failures.reset(inner);
    this.failures.deliver(end);
    this.#nested.lift(slot);
    throw end.error;
  }

  #begin({ slot, label, around }: Pick<Task, "slot" | "label" | "around">, isStep: boolean): void {
    this.#assertWanted(around);
    if (this.#run.hasEnded && !scopesOf(around).some(({ state }) => state === "running")) {
      throw new Error(
        `${label} came after the method had ended: await it before the method returns`,
      );
    }
    this.#nested.begin(slot, around?.root);
    this.failures.follow(slot, isStep);
  }

  #assertWanted(around: Scope | undefined): void {
    this.#run.assertAlive(around !== undefined);
    if (scopesOf(around).some(({ state }) => state === "failed")) throw new Halt();
  }

  /**
   * Records the failures, refusals and reads that a new effect may react to. Returns undefined if
   * there are none.
   */
  #admit({ slot, around }: Pick<Task, "slot" | "around">): Promise<void> | undefined {
    const failures = this.failures.before(slot, around);
    const sealed = this.#nested.admit(slot, around?.root);
    const read = this.reads.record();
    // A call that holds its object never withdraws a failure, so it needs no "kept" marks.
    const keeps = !this.#holds && this.failures.unkept().length > 0;
    if ((sealed ?? read) === undefined && failures.length === 0 && !keeps) return undefined;
    return Promise.all([sealed, read])
      .then(() => this.failures.recordAll(failures))
      .then(() => (this.#holds ? undefined : this.failures.keepAll()))
      .then(() => this.#assertWanted(around));
  }

  #replay(task: Task): Promise<StepRecord | StepFailure> | undefined {
    const name = this.#nameOf(task);
    const record = this.journal.get(name);
    this.journal.reach(name);
    // An older runner ignores recorded failures, and has gone on with the result that it got.
    const isOlder = record !== undefined && record.number === undefined;
    const failure = isOlder ? undefined : this.failures.replay(task);
    const end = failure ?? record;
    const number = (failure?.record ?? record)?.number ?? 0;
    return end && this.#delivery.inOrder(number, Promise.resolve(end));
  }

  async #execute(task: Task): Promise<StepRecord | StepFailure> {
    const caughtUp = this.gate?.admit(task);
    if (caughtUp !== undefined) await caughtUp;
    const admitted = this.#admit(task);
    if (admitted !== undefined) await admitted;
    const name = this.#nameOf(task);
    this.journal.reach(name);
    this.journal.reserve(name, task.label);
    const startedAtMs = Date.now();
    this.openTasks.add(task, startedAtMs);
    if (task.callee !== undefined) this.#bodies.watchCancel();
    const effect = this.gate?.perform(task, () => task.effect(name)) ?? task.effect(name);
    const settled = await effect.then(
      (value): Settled => ({ value }),
      (error: unknown): Settled => ({ error }),
    );
    if ("error" in settled && settled.error instanceof Halt) throw settled.error;
    this.openTasks.delete(task);
    const number = this.journal.nextNumber();
    const within = task.around?.root;
    const failure = "error" in settled ? failureOf(settled.error, task.site) : undefined;
    const times = { startedAtMs, endedAtMs: Date.now() };
    const facts = { ...task.callee, step: task.title, number, ...times, within, failure };
    // The timer pauses, so that the method cannot time out before a finished effect is recorded.
    const recorded = this.#record(task, name, settled, facts).finally(this.#run.pause());
    return await this.#delivery.inOrder(number, recorded);
  }

  async #record(
    task: Task,
    name: string,
    settled: Settled,
    facts: StepFacts,
  ): Promise<StepRecord | StepFailure> {
    const { label, callee, options } = task;
    const sealInner = (): Promise<void> | undefined =>
      callee === undefined ? this.#nested.seal(facts.within ?? name) : undefined;
    if ("value" in settled || isOaaSError(settled.error)) {
      const record = this.#recordOf(task, settled, facts);
      await sealInner();
      await this.journal.add(name, label, record, "value" in settled ? task.send : undefined);
      return record;
    }
    const { error } = settled;
    // The target remembers a failure under its key, so the next try needs another one.
    if (callee !== undefined && error instanceof FailedCall) {
      await this.journal.add(name, label, briefRecord("failed", facts, error));
    }
    this.journal.release(name);
    // A step that a cancellation has aborted has not used an attempt.
    this.#run.assertAlive(true);
    if (options.attempts !== undefined && !isLockConflict(error)) await sealInner();
    return await this.failures.add(task, error, facts);
  }

  /**
   * Builds the record of a result. An OaaSError counts as one, so that a retry cannot succeed where
   * the method has compensated.
   */
  #recordOf({ label }: Task, settled: Settled, facts: StepFacts): StepRecord {
    const warn = this.#warn;
    if ("error" in settled) {
      const json = JSON.stringify(messageOf(settled.error));
      return { ...facts, kind: "refused", note: "", json, error: encodeError(settled.error, warn) };
    }
    try {
      const { json, note } = encodeValue(settled.value, `result of ${label}`, { warn });
      return { ...facts, kind: "value", note, json };
    } catch (cause: unknown) {
      throw this.#run.abandon(cause, "fatal");
    }
  }

  /**
   * Decodes a record. The first attempt also gets the decoded value, so all attempts see the same.
   */
  #resultOf(task: Task, record: StepRecord): unknown {
    const value = decodeValue(record.json, record.note);
    if (record.kind === "value") return value;
    const error = errorOfAnswer(true, String(value), { [ERROR_HEADER]: record.error });
    this.failures.noteOrigin(task, error, record);
    throw error;
  }

  /**
   * The name of a task's record. For a nested call it ends with the number of the current try,
   * because each failure uses up a key.
   */
  #nameOf({ slot, callee }: Task): string {
    if (callee === undefined) return slot;
    let tries = 1;
    while (this.journal.get(`${slot}.${tries}`)?.kind === "failed") tries += 1;
    return `${slot}.${tries}`;
  }

  #keyOf(name: string): string {
    return uuidOf([...this.#identity, name]);
  }
}

/** A step and those around it. */
function scopesOf(scope: Scope | undefined): readonly Scope[] {
  return scope === undefined ? [] : [scope, ...scopesOf(scope.around)];
}
