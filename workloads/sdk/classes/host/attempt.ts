// One run of a method with its requests. The requests of a durable method pass through its steps,
// and those of an ordinary method go straight to its nested calls. When the method has ended, the
// attempt decides the outcome of the run.
import type { AttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import type { WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";
import { GrpcCode } from "#api/workload/reasons.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { FunctionError, isLockConflict, notNow, ownedBy } from "../../errors.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import type { Step, StepContext } from "../api/step.ts";
import { isOaaSError } from "../errors.ts";
import { Emitter, type ChunkSource } from "./emitter.ts";
import { failureOf, isGivenUp, isOverLimit } from "./failure.ts";
import { parseInput } from "./input.ts";
import type { MethodCall } from "./method-call.ts";
import { authorsKeys } from "./nested/keys.ts";
import { NestedCalls } from "./nested/nested-calls.ts";
import { Halt, Run, shielded } from "./run.ts";
import type { Scope, StepBody } from "./steps/bodies.ts";
import { otherOwnerOf } from "./steps/code-versions.ts";
import { refusingStep } from "./steps/options.ts";
import { Steps } from "./steps/steps.ts";
import { readYield, recordYield } from "./steps/yields.ts";
import { acceptedInput } from "./workflow/accepted-input.ts";
import { CodeChanged } from "./workflow/mismatch.ts";
import { Suspended } from "./workflow/wait-rules.ts";
import { Workflow, type CheckCondition } from "./workflow/workflow.ts";

/** The most unreached steps that a report names. */
const UNREACHED_MAX = 10;
const OUTSIDE_STEPS: ChunkSource = { step: "", scope: "" };
const LATE_EMIT = "in a callback of a shared connection, use the emit that the step is given";

/** Wraps a thrown value, which may also be undefined. */
interface Thrown {
  readonly error: unknown;
}

/** One run of a method, and the requests that it makes. */
export class Attempt {
  readonly run: Run;
  /** Set by `openWorkflow`. */
  workflow: Workflow | undefined;
  readonly #ctx: MethodCall;
  /** Made on first use, because most methods make no request. */
  #nestedCalls: NestedCalls | undefined;
  /** Set by `openSteps`, only for a durable method. */
  #steps: Steps | undefined;
  /** Made by the first `emit`. */
  #emitter: Emitter | undefined;

  constructor(ctx: MethodCall) {
    this.#ctx = ctx;
    this.run = new Run(ctx);
    if (!ctx.reruns.isEmpty) this.#nestedCalls = new NestedCalls(ctx, this.run);
  }

  /**
   * Whether an earlier run of this call is known to have had effects. Read it before the method
   * starts.
   */
  get hasBegun(): boolean {
    return this.#steps?.journal.isEmpty === false || this.#nestedCalls?.isBehind === true;
  }

  /** The method's `this.step`. */
  get step(): Step {
    const steps = this.#steps;
    if (steps === undefined) return refusingStep(this.#ctx.name);
    return ((name, body, options) => {
      const emitting = this.#withEmit(body);
      const run = this.workflow?.concurrent?.interruption.signalled(name, emitting) ?? emitting;
      return this.#request(() => steps.step(name, run, options));
    }) as Step;
  }

  /** Gives a step the `emit` that keeps to it, whatever code calls it. */
  #withEmit(body: (key: string, context: StepContext) => unknown): StepBody {
    return (key, context) => {
      const scope = this.#steps?.scope;
      const emit = (value: unknown): void => this.#emit(value, scope);
      return body(key, Object.assign(context, { emit }));
    };
  }

  /** The method's `emit`. */
  emit(value: unknown): void {
    this.#emit(value, this.#steps?.scope);
  }

  /** Withdraws the chunks outside of steps, because the method will run again. */
  async withdrawChunks(): Promise<void> {
    this.#emitter?.withdraw(OUTSIDE_STEPS);
    await this.#emitter?.flush();
  }

  #emit(value: unknown, scope: Scope | undefined): void {
    const { world, name, ref } = this.#ctx;
    if (scope === undefined ? this.run.hasEnded : scope.state !== "running") {
      world.warn(`${name} has called emit after it or its step had ended: ${LATE_EMIT}`, ref);
    }
    (this.#emitter ??= new Emitter(this.#ctx)).emit(value, this.#chunkSource(scope));
  }

  /** Undefined if the calling code has outlived its step or its run, or has emitted this before. */
  #chunkSource(scope: Scope | undefined): ChunkSource | undefined {
    if (scope !== undefined) return scope.state === "running" ? stepSource(scope.name) : undefined;
    if (this.run.hasEnded || this.run.abandonment !== undefined) return undefined;
    if (this.workflow === undefined) return OUTSIDE_STEPS;
    const { isRepeating, position } = this.workflow.replay;
    return isRepeating ? undefined : { step: "", scope: `$${position}` };
  }

  get #nested(): NestedCalls {
    return (this.#nestedCalls ??= new NestedCalls(this.#ctx, this.run));
  }

  async openSteps(): Promise<void> {
    this.#nested.resume(readYield((await this.#loadSteps()).journal));
  }

  async #loadSteps(): Promise<Steps> {
    this.#steps = await Steps.open(this.#ctx, this.run, this.#nested);
    const serving = this.#ctx.call.terms?.serving;
    const owner = serving && otherOwnerOf(this.#steps.journal, serving);
    if (owner !== undefined) throw ownedBy(owner);
    this.#steps.onStepFailed = (name) => this.#emitter?.withdraw(stepSource(name));
    return this.#steps;
  }

  async openWorkflow(terms: WorkflowTerms, check: CheckCondition): Promise<Workflow> {
    const steps = await this.#loadSteps();
    this.workflow = new Workflow(this.#ctx, { run: this.run, steps, terms, check });
    steps.gate = this.workflow;
    return this.workflow;
  }

  /** Applies the method's schema to its argument, within the time limit. */
  parse(argument: unknown): Promise<unknown> {
    const { input } = this.#ctx.options;
    const parse = async (): Promise<unknown> =>
      input === undefined ? argument : await this.run.within(() => parseInput(input, argument));
    const journal = this.workflow && this.#steps?.journal;
    return journal === undefined ? parse() : acceptedInput(this.#ctx, journal, argument, parse);
  }

  /** Loads the notes that earlier runs of an ordinary call have stored. */
  async openNotes(): Promise<void> {
    const { world, ref, call } = this.#ctx;
    const nested = new NestedCalls(this.#ctx, this.run, await world.listSteps(ref, call.id ?? ""));
    nested.resume(nested.notes && readYield(nested.notes.journal));
    this.#nestedCalls = nested;
  }

  /** Makes a request that has no effect, and tracks it while it is open. */
  read<T>(request: () => Promise<T>): Promise<T> {
    const read = async (): Promise<T> => {
      (this.#steps ?? this.run).assertAlive();
      return await this.run.waits.track(request());
    };
    return shielded(read());
  }

  /** See `World.remember`. */
  remember<T>(ref: ObjectRef, query: readonly string[], read: () => Promise<T>): Promise<T> {
    const steps = this.#ctx.call.terms?.holds === true ? this.#steps : undefined;
    if (steps === undefined || steps.current !== undefined) return read();
    return steps.reads.valueOf(ref, query, read);
  }

  /** Refuses a read that is not recorded in a durable call, unless a step records its result. */
  checkInsideStep(action: string): void {
    if (this.#steps === undefined || this.#steps.current !== undefined) return;
    const fix = "a retry would get another result, so put it into this.step";
    const message = `${action} is outside a step of the durable ${this.#ctx.name}: ${fix}`;
    this.workflow?.refuse(message);
    const error = new Error(message);
    this.run.abandon(error, "fatal");
    throw error;
  }

  /**
   * Refuses a send, an alarm or a deletion inside a step. If the call does not hold its object, it
   * only logs a warning.
   */
  checkOutsideStep(action: string): void {
    const step = this.#steps?.current;
    if (step === undefined) return;
    const { world, ref, name, call } = this.#ctx;
    const fix = "a retry skips the step and would lose it, so move it after the step";
    if (call.terms?.holds !== true) {
      world.warn(`${name} has a send, an alarm or destroy inside a step: ${fix}`, ref);
      return;
    }
    const error = new Error(`${action} is inside step ${JSON.stringify(step)}: ${fix}`);
    this.run.abandon(error, "fatal");
    throw error;
  }

  /** Makes a direct change of another object, such as `set` or `delete`. */
  write<T>(label: string, request: () => Promise<T>): Promise<T> {
    if (this.#steps?.current === undefined) {
      const fix = "put it into a step, or call a method of that object";
      this.workflow?.refuse(`${label} would be repeated whenever the workflow resumes: ${fix}`);
    }
    return shielded(this.#steps?.write(label, request) ?? this.#effect(label, request));
  }

  invoke(target: ObjectRef, method: string, payload: unknown): Promise<unknown> {
    const callee = this.#nested.calleeOf(target, method, payload);
    const steps = this.#steps;
    if (steps !== undefined) return this.#request(() => steps.invoke(callee));
    const keys = this.#nested.nextKeys(callee);
    const name = this.#nested.nameOf(keys);
    return shielded(this.#effect(name, () => this.#nested.call({ ...callee, ...keys, name })));
  }

  /** Sends a call at once, for a stateless method. `given` is the author's idempotency key. */
  send(target: ObjectRef, method: string, payload: unknown, given?: string): Promise<void> {
    const callee = this.#nested.calleeOf(target, method, payload);
    const keys =
      given === undefined
        ? this.#nested.nextKeys(callee)
        : { ...authorsKeys(this.#ctx, target, method, given), isAuthorsKey: true };
    const queueing = { ...keys, signal: this.run.signal };
    const { world } = this.#ctx;
    return this.write(this.#nested.nameOf(keys), () =>
      world.send(target, method, callee.payload, queueing),
    );
  }

  /**
   * Runs the method and awaits the requests that it has left open. Returns its result unless the
   * run was abandoned. An OaaSError becomes APP_ERROR, and a run that gives way throws
   * LOCK_CONFLICT.
   */
  async perform<T>(method: () => Promise<T>): Promise<T> {
    const { run } = this;
    const stopWatching = this.#steps && this.#watchMember();
    let end: { readonly result: T } | Thrown;
    try {
      end = { result: await method() };
    } catch (error: unknown) {
      end = { error };
    }
    run.hasEnded = true;
    if (this.#nestedCalls !== undefined) {
      await run.drain(this.#settle("error" in end ? end : undefined)).catch((cause: unknown) => {
        if (!(cause instanceof Halt)) run.abandon(cause);
      });
    }
    const hasFailed = run.abandonment !== undefined || ("error" in end && !isFinalError(end.error));
    if (hasFailed) this.#emitter?.withdraw(OUTSIDE_STEPS);
    if (this.#emitter !== undefined) await this.#emitter.flush();
    stopWatching?.();
    this.#steps?.close();
    this.workflow?.concurrent?.close();
    if (run.abandonment !== undefined) {
      const { error } = run.abandonment;
      run.abort(error);
      throw isLockConflict(error) ? this.#nested.giveWay(this.#steps?.journal.firstStep()) : error;
    }
    if ("result" in end) return end.result;
    const { error } = end;
    if (isOaaSError(error)) throw new FunctionError("APP_ERROR", error.message, error);
    throw standing(error);
  }

  /** Describes the attempt of a durable call, and warns of the steps that it has not reached. */
  report(thrown?: Thrown): AttemptReport {
    const { world, ref, name, call } = this.#ctx;
    const steps = this.#steps;
    const ending = this.run.abandonment?.error;
    const suspension = ending instanceof Suspended ? ending.suspension : undefined;
    const isFinal = thrown === undefined ? suspension === undefined : isFinalError(thrown.error);
    const unreached = (isFinal ? steps?.unreached().slice(0, UNREACHED_MAX) : []) ?? [];
    if (unreached.length > 0) {
      const names = unreached.map((one) => JSON.stringify(one)).join(", ");
      const hint = "a step was renamed, an argument has changed, or the method took another path";
      world.log("warn", `${name} ended without reaching its recorded steps ${names}: ${hint}`, ref);
    }
    const hasRecords = steps === undefined ? call.durable?.attempt !== 1 : !steps.journal.isEmpty;
    const hadEffects = this.run.hasEffects || hasRecords;
    const isFatal =
      this.run.abandonment?.kind === "fatal" || (!isFinal && isOverLimit(thrown?.error));
    const report = { hadEffects, isFatal, unreached, forget: [], decision: steps?.replay.decision };
    if (thrown === undefined) return { ...report, suspension };
    if (ending instanceof CodeChanged) {
      return {
        ...report,
        failure: failureOf(ending),
        isCodeChanged: true,
        mismatch: ending.mismatch,
      };
    }
    const failed = steps?.failures.reportOf(thrown.error) ?? { failure: failureOf(thrown.error) };
    return { ...report, ...failed, open: steps?.openTasks.list() };
  }

  #request<T>(start: () => Promise<T>): Promise<T> {
    return this.workflow?.waits.request(start) ?? shielded(start());
  }

  async #effect<T>(name: string, request: () => Promise<T>): Promise<T> {
    this.run.assertAlive();
    this.#nested.begin(name);
    const admitted = this.#nested.admit(name);
    if (admitted !== undefined) await admitted;
    this.run.assertAlive();
    return await request();
  }

  async #settle(thrown: Thrown | undefined): Promise<void> {
    const steps = this.#steps;
    const isRetried = steps !== undefined && thrown !== undefined && !isFinalError(thrown.error);
    await this.workflow?.concurrent?.end(isRetried);
    await steps?.drain();
    steps?.replay.checkEnd(thrown);
    // The choices of a replay that ends parked may be wrong for the code that will free it.
    if (this.run.abandonment?.error instanceof CodeChanged) steps?.journal.dropChoices();
    await steps?.journal.flush();
    await this.#nested.settle(thrown, isRetried).finally(() => this.#recordYield());
    if (!isRetried || this.run.abandonment !== undefined) return;
    const holds = this.#ctx.call.terms?.holds === true;
    if ((await steps.failures.escape(thrown.error, holds)) || isGivenUp(thrown.error)) {
      this.run.abandon(standing(thrown.error), "fatal");
    }
  }

  async #recordYield(): Promise<void> {
    const journal = (this.#steps ?? this.#nested.notes)?.journal;
    if (journal === undefined || !isLockConflict(this.run.abandonment?.error)) return;
    await recordYield(journal, this.#nested.summary);
  }

  /**
   * Aborts the run when the member ends the request. The attempt could record nothing more, and
   * would overlap with the next one.
   */
  #watchMember(): () => void {
    const { signal } = this.#ctx.call;
    const abort = (): void => this.run.abort(notNow("the data pod has ended the attempt"));
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort);
    return () => signal.removeEventListener("abort", abort);
  }
}

function stepSource(name: string): ChunkSource {
  return { step: name, scope: name };
}

function isFinalError(error: unknown): boolean {
  return isOaaSError(error) || (error instanceof FunctionError && error.code !== "SYSTEM_ERROR");
}

/**
 * Converts a sealed conflict into an ordinary failure. As LOCK_CONFLICT it would make the call run
 * again.
 */
function standing(error: unknown): unknown {
  if (!isLockConflict(error)) return error;
  const text = "a nested call was refused because objects were waiting for each other";
  return new GrpcFailure(GrpcCode.failedPrecondition, "CALL_CYCLE", text, { cause: error });
}
