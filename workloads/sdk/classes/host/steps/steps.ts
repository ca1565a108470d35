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
import type { Requested } from "../workflow/replay-state.ts";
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
  readonly #ctx: MethodCall;
  readonly #run: Run;
  readonly #nested: NestedCalls;
  readonly #bodies: Bodies;
  readonly #delivery: Delivery;
  readonly #calls: CallRecords;
  /**
   * The inputs of the keys of steps. Without a seed they include the time of acceptance, because
   * callers may reuse an id once its result has expired.
   */
  readonly #keyInputs: readonly (string | number)[];
  readonly #warn: (message: string) => void;
  /** Whether the call keeps its object between attempts. */
  readonly #holdsObject: boolean;
  /**
   * The slots that this attempt has begun. A slot is released if its task fails without a result.
   */
  readonly #usedSlots = new Set<string>();
  /** The tasks that the replay has admitted, until they are halted or their outcome is recorded. */
  readonly #running = new Set<Task>();
  /** The requests that have not settled. */
  readonly #pending = new Set<Promise<unknown>>();
  /**
   * Whether this attempt has got further than any earlier one. `#perform` sets it when the method
   * gets a new outcome and waits for nothing else.
   */
  #isPastReplay: boolean;
  /** The top-level steps that have begun since `#isPastReplay` was set. */
  readonly #newSteps = new Set<string>();

  private constructor(ctx: MethodCall, run: Run, nested: NestedCalls, stored: StoredCall) {
    const { world, ref } = ctx;
    const { id, acceptedAtMs, records } = stored;
    this.#ctx = ctx;
    this.#run = run;
    this.#nested = nested;
    this.#holdsObject = ctx.call.terms?.holds === true;
    this.#isPastReplay = ctx.call.durable?.attempt === 1;
    this.#delivery = new Delivery((number) =>
      !run.waits.isEmpty && this.journal.hasUnreachedBefore(number)
        ? run.waits.ended()
        : this.replay.holdResult(number),
    );
    const seed = ctx.call.terms?.seed;
    this.#keyInputs =
      seed !== undefined ? [seed] : [keyNamespaceOf(world), ref.cls, ref.id, id, acceptedAtMs];
    this.#warn = (message) => world.warn(message, ref);
    this.#bodies = new Bodies(ctx, run, id, () => nested.withdraw());
    this.openTasks = new OpenTasks(ctx, id);
    const store: StoreRecord = async (name, bytes, ...more) => {
      const { isCancelled } = await world.recordStep(ref, id, name, bytes, run.signal, ...more);
      if (isCancelled) this.#bodies.cancel();
    };
    this.journal = new Journal(run, records, store, ctx.call, durableOf(ctx.options));
    this.#calls = new CallRecords(ctx, this.journal);
    const isBusy = (held: readonly Task[]): boolean =>
      this.#delivery.isBusy || !this.#runningUnblocked(held).every(isWait);
    const isWaiting = (held: readonly Task[]): boolean =>
      !this.#delivery.isBusy &&
      run.waits.isEmpty &&
      this.#runningUnblocked(held).length === this.gate?.waits.resting;
    const parts = { run, journal: this.journal, calls: this.#calls, isBusy, isWaiting };
    this.replay = new Replay(ctx, parts);
    this.reads = new Reads(this.journal, this.#warn);
    this.failures = new Failures(run, this.journal, this.#warn);
  }

  /** Loads what earlier attempts have recorded. */
  static async open(ctx: MethodCall, run: Run, nested: NestedCalls): Promise<Steps> {
    const { name, world, ref } = ctx;
    const { id, durable } = ctx.call;
    if (id === undefined || durable === undefined) {
      throw needsRollout(`${name} is durable, but the data pod does not know that yet`);
    }
    // A workflow can be interrupted before its first attempt.
    const hasNoRecords = durable.attempt === 1 && !ctx.call.terms?.workflow?.news?.notices;
    const records = hasNoRecords ? new Map<string, Uint8Array>() : await world.listSteps(ref, id);
    return new Steps(ctx, run, nested, { ...durable, id, records });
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
  get pendingCount(): number {
    return this.#pending.size;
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
    const parent = this.#bodies.scope;
    if (parent === undefined && this.#isPastReplay) this.#newSteps.add(name);
    const inner: string[] = [];
    // A step that is paired with another one has that one's key, and so have the calls inside it.
    const effect = (slot: string): Promise<unknown> => {
      const scope: Scope = {
        name: slot,
        root: parent?.root ?? slot,
        parent,
        unstored: options.fresh === true ? [] : undefined,
        inner,
        open: new Set(),
        state: "running",
      };
      return this.#bodies
        .run(scope, body, this.#idempotencyKeyOf(slot), options)
        .catch((cause: unknown) => {
          this.onStepFailed?.(slot);
          this.#calls.explainFailure(scope, cause);
          throw cause;
        });
    };
    const task: Task = {
      slot: name,
      label,
      role: "step",
      parent,
      options,
      site: siteOf(label),
      effect,
    };
    return await this.#track(parent, this.#perform(task, inner));
  }

  /**
   * A nested call. It is named after its target, method and argument, and the step around it, so
   * neither skipped steps nor the order of concurrent calls change its key. Equal calls are
   * numbered.
   */
  async invoke(call: Callee): Promise<unknown> {
    const { target, method, json } = call;
    const parent = this.#bodies.scope;
    // The partition is left out: that of a Hashed object changes when its slot moves.
    const slot = this.nextSlot([target.cls, target.id, method, argumentOf(this.#ctx, json)]);
    const label = `the call of ${method} on ${target}`;
    const callee = { target: target.toString(), method };
    const isNew = parent === undefined ? this.#isPastReplay : this.#newSteps.has(parent.root);
    const effect = (name: string): Promise<unknown> =>
      this.#nested.call({
        ...call,
        key: this.#idempotencyKeyOf(name),
        aliases: storedAliasesOf(this.#ctx),
        name: slot,
        within: parent?.root,
        mayHaveRun: !isNew,
        onSealed: (error) => this.journal.add(name, label, briefRecord("failed", callee, error)),
        onAnswer: (kind) => this.#calls.noteAnswer(call, kind),
      });
    const [argument, site] = [briefArgument(json), siteOf(label)];
    const task: Task = { slot, label, parent, options: {}, callee, call, argument, site, effect };
    if (this.replay.reservesRecord(task)) return await this.invoke(call);
    return await this.#track(parent, this.#perform(task, []));
  }

  /** Runs or replays a wait, a send or a marker of a workflow. */
  async perform(
    fields: Pick<Task, "slot" | "label" | "title" | "role" | "send" | "effect">,
  ): Promise<unknown> {
    const parent = this.#bodies.scope;
    const argument = fields.send && briefArgument(String(fields.send.call?.payload));
    const task = { ...fields, argument, parent, options: {}, site: siteOf(fields.label) };
    return await this.#track(parent, this.#perform(task, []));
  }

  /** Throws if this attempt has used the name of a step or a wait. */
  assertUnused(name: string, label: string): void {
    if (!this.#usedSlots.has(name)) return;
    const message = `${label} is used twice in one call: in a loop, put an id into the name`;
    this.gate?.refuse(message);
    throw new Error(message);
  }

  /** The slot of the next task that these parts and the step around it identify. */
  nextSlot(parts: readonly string[]): string {
    const digest = digestOf([this.#bodies.scope?.name ?? "", ...parts]);
    const prefix = `${RESERVED_PREFIX}${digest.toString("base64url")}`;
    let count = 1;
    while (!this.#isSlotFree(`${prefix}.${count}`)) count += 1;
    return `${prefix}.${count}`;
  }

  /** Runs an effect that leaves no record, such as a write to another object. */
  async write<T>(label: string, effect: () => Promise<T>): Promise<T> {
    const task = { slot: label, label, parent: this.#bodies.scope };
    const write = async (): Promise<T> => {
      this.#begin(task, false);
      await this.#prepareEffect(task);
      this.#calls.keepReads(task.parent);
      await this.journal.flush();
      return await effect();
    };
    return await this.#track(task.parent, write());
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
    while (this.#pending.size > 0) await Promise.allSettled(this.#pending);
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
  #isSlotFree(slot: string): boolean {
    if (this.#usedSlots.has(slot)) return false;
    const recordSlot = this.replay.history.pairOf(slot) ?? slot;
    return (
      !this.#usedSlots.has(recordSlot) &&
      !this.replay.history.isSkippedAt(recordSlot, this.replay.now.place)
    );
  }

  /** The running tasks, without the steps that wait for one of these held tasks. */
  #runningUnblocked(held: readonly Task[]): readonly Task[] {
    const blocked = new Set(held.flatMap(({ parent }) => scopesOf(parent).map(({ name }) => name)));
    return [...this.#running].filter(({ slot }) => !blocked.has(slot));
  }

  /**
   * Tracks a request until it settles. A halted request never settles for the method, so the step
   * around it is halted too.
   */
  async #track<T>(parent: Scope | undefined, request: Promise<T>): Promise<T> {
    const sets = [this.#pending, ...scopesOf(parent).map(({ open }) => open)];
    for (const open of sets) open.add(request);
    try {
      return await request;
    } catch (cause: unknown) {
      if (cause instanceof Halt) parent?.stop?.(cause);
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
  async #perform(requested: Task, inner: readonly string[]): Promise<unknown> {
    const { parent } = requested;
    const task = this.replay.request(requested);
    const { slot } = task;
    const slots = new Set([requested.slot, slot]);
    this.#begin(task, task.callee === undefined);
    for (const one of slots) this.#usedSlots.add(one);
    for (const scope of scopesOf(parent)) scope.inner.push(...slots);
    const replayed = this.#replay(task);
    this.gate?.waits.ask?.(requested, this.#isPastReplay && !replayed && !this.replay.now.isBehind);
    const pendingAdmission = replayed === undefined ? this.replay.admit(task) : undefined;
    const admission = pendingAdmission && (await pendingAdmission);
    if (admission === "passed") return false;
    if (admission === "paired") return await this.#perform(requested, inner);
    let outcome: StepRecord | StepFailure;
    try {
      outcome = await (replayed ?? this.#execute(task));
    } finally {
      this.#running.delete(task);
    }
    this.replay.deliver(
      task,
      !replayed && "kind" in outcome,
      ("kind" in outcome ? outcome : outcome.record).number,
    );
    if (replayed === undefined && this.#isOnlyPending(task, this.gate?.waits.resting)) {
      // An earlier attempt, on other code, may have got beyond a marker or an added task.
      this.#isPastReplay ||= task.role !== "changed" && !this.replay.now.isBehind;
      this.journal.flushSoon();
    }
    if ("kind" in outcome) return this.#resultOf(task, outcome);
    for (const one of [...slots, ...inner]) this.#usedSlots.delete(one);
    this.failures.reset(inner);
    this.failures.deliver(outcome);
    this.#nested.lift(slot);
    throw outcome.error;
  }

  /**
   * Whether this top-level task is the only pending request, apart from `resting` waits. False in
   * an abandoned run: a halted task has left `#pending`, but the method may still race it.
   */
  #isOnlyPending({ parent }: Task, resting = 0): boolean {
    if (this.#run.abandonment !== undefined) return false;
    return parent === undefined && this.#pending.size === 1 + resting && this.#run.waits.isEmpty;
  }

  #begin({ slot, label, parent }: Pick<Task, "slot" | "label" | "parent">, isStep: boolean): void {
    this.#assertNotHalted(parent);
    if (this.#run.hasEnded && !scopesOf(parent).some(({ state }) => state === "running")) {
      throw new Error(
        `${label} came after the method had ended: await it before the method returns`,
      );
    }
    this.#nested.begin(slot, parent?.root);
    this.failures.follow(slot, isStep);
  }

  #assertNotHalted(parent: Scope | undefined): void {
    this.#run.assertAlive(parent !== undefined);
    if (scopesOf(parent).some(({ state }) => state === "failed")) throw new Halt();
  }

  /**
   * Records the failures, refusals and reads that a new effect may react to. Returns undefined if
   * there are none.
   */
  #prepareEffect({ slot, parent }: Pick<Task, "slot" | "parent">): Promise<void> | undefined {
    const failures = this.failures.before(slot, parent);
    const sealed = this.#nested.admit(slot, parent?.root);
    const read = this.reads.record();
    // A call that holds its object never withdraws a failure, so it needs no "kept" marks.
    const needsKeptMarks = !this.#holdsObject && this.failures.unkept().length > 0;
    if ((sealed ?? read) === undefined && failures.length === 0 && !needsKeptMarks)
      return undefined;
    return Promise.all([sealed, read])
      .then(() => this.failures.recordAll(failures))
      .then(() => (this.#holdsObject ? undefined : this.failures.keepAll()))
      .then(() => this.#assertNotHalted(parent));
  }

  #replay(task: Requested): Promise<StepRecord | StepFailure> | undefined {
    const name = this.#recordNameOf(task);
    const record = this.journal.get(name);
    this.journal.reach(name);
    // An older runner ignores recorded failures, and has gone on with the result that it got.
    const isLegacyRecord = record !== undefined && record.number === undefined;
    const failure = isLegacyRecord ? undefined : this.failures.replay(task);
    const outcome = failure ?? record;
    const place: StepFacts = failure?.record ?? record ?? {};
    this.replay.reach(task, outcome && (place.number ?? 0));
    if (record?.role === "readonly" && task.parent && task.call)
      task.parent.replayedRead = task.call.method;
    return outcome && this.#delivery.inOrder(place, Promise.resolve(outcome));
  }

  async #execute(task: Task): Promise<StepRecord | StepFailure> {
    this.replay.beginEffect(task);
    this.#running.add(task);
    if (task.call !== undefined && task.parent?.unstored !== undefined) {
      await this.#calls
        .askReadonly(task.call)
        .catch((cause: unknown) => Promise.reject(this.#run.abandon(cause)));
    }
    const prepared = this.#prepareEffect(task);
    if (prepared !== undefined) await prepared;
    const name = this.#recordNameOf(task);
    this.journal.reach(name);
    this.journal.reserve(name, task.label);
    const startedAtMs = Date.now();
    const key = task.callee === undefined ? "" : this.#idempotencyKeyOf(name);
    const started = this.#calls.start(task, name, () => {
      const number = this.replay.now.isBehind ? this.replay.lastDelivered : this.journal.lastNumber;
      const outline = this.replay.now.outline.take();
      return { ...factsOf(task), number, startedAtMs, key, outline };
    });
    if (started !== undefined) await started.finally(this.#run.pause());
    this.#assertNotHalted(task.parent);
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
      const hasOutline = this.gate && (task.send ?? (task.role === "step" && !task.parent));
      const outline = hasOutline ? this.replay.now.outline.take() : undefined;
      const record = { ...this.#recordOf(task, settled, facts), outline };
      await sealInner();
      if (callee !== undefined)
        await this.#calls.end(task, name, record, this.#isOnlyPending(task));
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
  #recordNameOf({ slot, callee }: Task): string {
    if (callee === undefined) return slot;
    let tries = 1;
    while (this.journal.get(`${slot}.${tries}`)?.kind === "failed") tries += 1;
    return `${slot}.${tries}`;
  }

  #idempotencyKeyOf(name: string): string {
    return uuidOf([...this.#keyInputs, name]);
  }
}
