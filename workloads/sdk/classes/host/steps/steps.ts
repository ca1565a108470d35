// The steps and nested calls of one attempt of a durable call. If an earlier attempt has recorded
// one of them, its record is returned and it does not run. Steps are found by name, not by
// position, so an attempt may take another path than the one before it.
import type { StepFacts, StepRecord } from "#api/workload/oaas/calls/step-records.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { keyNamespaceOf } from "../../../call-context.ts";
import { isLockConflict, needsRollout } from "../../../errors.ts";
import { durableOf } from "../../api/decorators.ts";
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
import { Replay } from "../workflow/replay.ts";
import type { Asked } from "../workflow/situation.ts";
import { Bodies, type Scope, type StepBody } from "./bodies.ts";
import { CallRecords } from "./call-records.ts";
import { Delivery } from "./delivery.ts";
import { Failures, type StepFailure } from "./failures.ts";
import { titleOf } from "./history.ts";
import { Journal, type StoreRecord } from "./journal.ts";
import { OpenTasks } from "./open-tasks.ts";
import { assertStep, RESERVED_PREFIX } from "./options.ts";
import { Reads } from "./reads.ts";
import type { Settled, Task, TaskGate } from "./task.ts";
import { briefArgument, briefRecord, factsOf, isWait, scopesOf, siteOf } from "./task.ts";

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
  readonly replay: Replay;
  /** Set by a workflow before its method starts. */
  gate: TaskGate | undefined;
  /** Called when the function of a step has failed. Set before the method starts. */
  onStepFailed: ((name: string) => void) | undefined;
  readonly #what: MethodCall;
  readonly #run: Run;
  readonly #nested: NestedCalls;
  readonly #bodies: Bodies;
  readonly #delivery: Delivery;
  readonly #calls: CallRecords;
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
  /** The tasks that the replay has admitted, until they are halted or their outcome is recorded. */
  readonly #running = new Set<Task>();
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
      !run.waits.isEmpty && this.journal.hasUnreachedBefore(number)
        ? run.waits.ended()
        : this.replay.holdOf(number),
    );
    const seed = what.call.terms?.seed;
    this.#identity =
      seed !== undefined ? [seed] : [keyNamespaceOf(world), ref.cls, ref.id, id, acceptedAtMs];
    this.#warn = (message) => world.warn(message, ref);
    this.#bodies = new Bodies(what, run, id, () => nested.withdraw());
    this.openTasks = new OpenTasks(what, id);
    const store: StoreRecord = async (name, bytes, ...more) => {
      const { isCancelled } = await world.recordStep(ref, id, name, bytes, run.signal, ...more);
      if (isCancelled) this.#bodies.cancel();
    };
    this.journal = new Journal(run, records, store, what.call, durableOf(what.options));
    this.#calls = new CallRecords(what, this.journal);
    const isBusy = (held: readonly Task[]): boolean =>
      this.#delivery.isBusy || !this.#runningBeside(held).every(isWait);
    const isResting = (held: readonly Task[]): boolean =>
      !this.#delivery.isBusy &&
      run.waits.isEmpty &&
      this.#runningBeside(held).length === this.gate?.waits.resting;
    const parts = { run, journal: this.journal, calls: this.#calls, isBusy, isResting };
    this.replay = new Replay(what, parts);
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
    // A workflow can be interrupted before its first attempt.
    const isBlank = durable.attempt === 1 && !what.call.terms?.workflow?.news?.notices;
    const records = isBlank ? new Map<string, Uint8Array>() : await world.listSteps(ref, id);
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

  /** The number of requests that have not settled. */
  get openCount(): number {
    return this.#open.size;
  }

  /** Resolves when the method has got all results that exist now. */
  delivered(): Promise<void> {
    return this.#delivery.inOrder(
      { number: this.journal.lastNumber, rank: Infinity },
      Promise.resolve(),
    );
  }

  /** Records the failures that a waiting workflow has got, so that no wake-up tries them again. */
  async recordFailures(): Promise<void> {
    const failures = this.failures.before("", undefined);
    if (failures.length > 0) await this.#nested.seal(undefined);
    await this.failures.recordAll(failures);
  }

  /** Ends the run, because its call is being cancelled. */
  cancel(): void {
    this.#bodies.cancel();
  }

  /** Runs or replays a step of the author. Throws for a name that this attempt has used. */
  async step(name: string, body: StepBody, options: StepOptions = {}): Promise<unknown> {
    assertStep(name, options);
    const label = `step ${JSON.stringify(name)}`;
    this.assertUnused(name, label);
    const around = this.#bodies.scope;
    if (around === undefined && this.#isAhead) this.#newSteps.add(name);
    const inner: string[] = [];
    // A step that is paired with another one has that one's key, and so have the calls inside it.
    const effect = (slot: string): Promise<unknown> => {
      const scope: Scope = {
        name: slot,
        root: around?.root ?? slot,
        around,
        unstored: options.fresh === true ? [] : undefined,
        inner,
        open: new Set(),
        state: "running",
      };
      return this.#bodies.run(scope, body, this.#keyOf(slot), options).catch((cause: unknown) => {
        this.onStepFailed?.(slot);
        this.#calls.explainFailure(scope, cause);
        throw cause;
      });
    };
    const task: Task = {
      slot: name,
      label,
      role: "step",
      around,
      options,
      site: siteOf(label),
      effect,
    };
    return await this.#track(around, this.#perform(task, inner));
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
        onAnswer: (kind) => this.#calls.noteAnswer(call, kind),
      });
    const [argument, site] = [briefArgument(json), siteOf(label)];
    const task: Task = { slot, label, around, options: {}, callee, call, argument, site, effect };
    if (this.replay.withholds(task)) return await this.invoke(call);
    return await this.#track(around, this.#perform(task, []));
  }

  /** Runs or replays a wait, a send or a marker of a workflow. */
  async perform(
    given: Pick<Task, "slot" | "label" | "title" | "role" | "send" | "effect">,
  ): Promise<unknown> {
    const around = this.#bodies.scope;
    const argument = given.send && briefArgument(String(given.send.call?.payload));
    const task = { ...given, argument, around, options: {}, site: siteOf(given.label) };
    return await this.#track(around, this.#perform(task, []));
  }

  /** Throws if this attempt has used the name of a step or a wait. */
  assertUnused(name: string, label: string): void {
    if (!this.#taken.has(name)) return;
    const message = `${label} is used twice in one call: in a loop, put an id into the name`;
    this.gate?.refuse(message);
    throw new Error(message);
  }

  /** The slot of the next task that these parts and the step around it identify. */
  nextSlot(parts: readonly string[]): string {
    const digest = digestOf([this.#bodies.scope?.name ?? "", ...parts]);
    const equal = `${RESERVED_PREFIX}${digest.toString("base64url")}`;
    let count = 1;
    while (!this.#isFree(`${equal}.${count}`)) count += 1;
    return `${equal}.${count}`;
  }

  /** Runs an effect that leaves no record, such as a write to another object. */
  async write<T>(label: string, effect: () => Promise<T>): Promise<T> {
    const task = { slot: label, label, around: this.#bodies.scope };
    const write = async (): Promise<T> => {
      this.#begin(task, false);
      await this.#admit(task);
      this.#calls.keepReads(task.around);
      await this.journal.flush();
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

  /** The titles of the effects that a durable method has not repeated. A workflow parks instead. */
  unreached(): readonly string[] {
    if (this.gate !== undefined) return [];
    const open = this.replay.history.unreachedWrites().filter(({ state }) => state === "open");
    return [...this.journal.unreached(), ...open.map(titleOf)];
  }

  close(): void {
    this.#bodies.close();
    this.openTasks.close();
  }

  /** Whether the next of several equal calls or sends may get this slot. */
  #isFree(slot: string): boolean {
    if (this.#taken.has(slot)) return false;
    const meant = this.replay.history.pairOf(slot) ?? slot;
    return (
      !this.#taken.has(meant) && !this.replay.history.isSkippedAt(meant, this.replay.now.place)
    );
  }

  /** The running tasks, without the steps that wait for one of these held tasks. */
  #runningBeside(held: readonly Task[]): readonly Task[] {
    const blocked = new Set(held.flatMap(({ around }) => scopesOf(around).map(({ name }) => name)));
    return [...this.#running].filter(({ slot }) => !blocked.has(slot));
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
      this.gate?.waits.settled?.();
    }
  }

  /**
   * Replays or executes a task. If it fails without a result, its slot and the `inner` ones are
   * released. When the method tries it again, they find their records, as in the next attempt.
   */
  async #perform(asked: Task, inner: readonly string[]): Promise<unknown> {
    const { around } = asked;
    const task = this.replay.ask(asked);
    const { slot } = task;
    const slots = new Set([asked.slot, slot]);
    this.#begin(task, task.callee === undefined);
    for (const one of slots) this.#taken.add(one);
    for (const scope of scopesOf(around)) scope.inner.push(...slots);
    const replayed = this.#replay(task);
    this.gate?.waits.ask?.(asked, this.#isAhead && !replayed && !this.replay.now.isBehind);
    const held = replayed === undefined ? this.replay.admit(task) : undefined;
    const verdict = held && (await held);
    if (verdict === "passed") return false;
    if (verdict === "paired") return await this.#perform(asked, inner);
    let end: StepRecord | StepFailure;
    try {
      end = await (replayed ?? this.#execute(task));
    } finally {
      this.#running.delete(task);
    }
    this.replay.deliver(
      task,
      !replayed && "kind" in end,
      ("kind" in end ? end : end.record).number,
    );
    if (replayed === undefined && this.#isAlone(task, this.gate?.waits.resting)) {
      // An earlier attempt, on other code, may have got beyond a marker or an added task.
      this.#isAhead ||= task.role !== "changed" && !this.replay.now.isBehind;
      this.journal.flushSoon();
    }
    if ("kind" in end) return this.#resultOf(task, end);
    for (const one of [...slots, ...inner]) this.#taken.delete(one);
    this.failures.reset(inner);
    this.failures.deliver(end);
    this.#nested.lift(slot);
    throw end.error;
  }

  /** A halted task has left `#open`, but is still open for the method, which may race it. */
  #isAlone({ around }: Task, resting = 0): boolean {
    if (this.#run.abandonment !== undefined) return false;
    return around === undefined && this.#open.size === 1 + resting && this.#run.waits.isEmpty;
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

  #replay(task: Asked): Promise<StepRecord | StepFailure> | undefined {
    const name = this.#nameOf(task);
    const record = this.journal.get(name);
    this.journal.reach(name);
    // An older runner ignores recorded failures, and has gone on with the result that it got.
    const isOlder = record !== undefined && record.number === undefined;
    const failure = isOlder ? undefined : this.failures.replay(task);
    const end = failure ?? record;
    const place: StepFacts = failure?.record ?? record ?? {};
    this.replay.reach(task, end && (place.number ?? 0));
    if (record?.role === "readonly" && task.around && task.call)
      task.around.replayedRead = task.call.method;
    return end && this.#delivery.inOrder(place, Promise.resolve(end));
  }

  async #execute(task: Task): Promise<StepRecord | StepFailure> {
    this.replay.beginEffect(task);
    this.#running.add(task);
    if (task.call !== undefined && task.around?.unstored !== undefined) {
      await this.#calls
        .askReadonly(task.call)
        .catch((cause: unknown) => Promise.reject(this.#run.abandon(cause)));
    }
    const admitted = this.#admit(task);
    if (admitted !== undefined) await admitted;
    const name = this.#nameOf(task);
    this.journal.reach(name);
    this.journal.reserve(name, task.label);
    const startedAtMs = Date.now();
    const key = task.callee === undefined ? "" : this.#keyOf(name);
    const started = this.#calls.start(task, name, () => {
      const number = this.replay.now.isBehind ? this.replay.lastDelivered : this.journal.lastNumber;
      const outline = this.replay.now.outline.take();
      return { ...factsOf(task), number, startedAtMs, key, outline };
    });
    if (started !== undefined) await started.finally(this.#run.pause());
    this.#assertWanted(task.around);
    this.openTasks.add(task, startedAtMs);
    if (task.callee !== undefined) this.#bodies.watchCancel();
    const gate = task.role === "changed" ? undefined : this.gate;
    const effect =
      gate?.waits.perform(task, () => task.effect(name), { name, key }) ?? task.effect(name);
    const settled = await effect.then(
      (value): Settled => ({ value }),
      (error: unknown): Settled => ({ error }),
    );
    if ("error" in settled && settled.error instanceof Halt) throw settled.error;
    this.openTasks.delete(task);
    // A task that was added between recorded ones is delivered there in every attempt.
    const place = this.replay.now.isBehind
      ? { number: this.replay.lastDelivered, rank: this.journal.nextRank() }
      : { number: this.journal.nextNumber() };
    const failure = "error" in settled ? failureOf(settled.error, task.site) : undefined;
    const times = { startedAtMs, endedAtMs: Date.now() };
    const facts = { ...factsOf(task), ...place, ...times, failure };
    // The timer pauses, so that the method cannot time out before a finished effect is recorded.
    const recorded = this.#record(task, name, settled, facts).finally(this.#run.pause());
    return await this.#delivery.inOrder(
      place,
      recorded.finally(() => this.#running.delete(task)),
    );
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
      const hasOutline = this.gate && (task.send ?? (task.role === "step" && !task.around));
      const outline = hasOutline ? this.replay.now.outline.take() : undefined;
      const record = { ...this.#recordOf(task, settled, facts), outline };
      await sealInner();
      if (callee !== undefined) await this.#calls.end(task, name, record, this.#isAlone(task));
      else await this.journal.add(name, label, record, "value" in settled ? task.send : undefined);
      return record;
    }
    const { error } = settled;
    // The target remembers a failure under its key, so the next try needs another one.
    if (callee !== undefined && error instanceof FailedCall) {
      await this.journal.add(name, label, briefRecord("failed", facts, error));
    } else if (callee !== undefined && error instanceof GrpcFailure)
      await this.#calls.refuse(task, name);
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
