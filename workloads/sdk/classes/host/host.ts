// Runs the methods of a class.
//
// An author treats fields as plain properties. Storing each assignment would cost a request, and a
// method that throws would leave half of its changes behind. So the host reads the object, fills
// the fields, calls the method, and then writes all that has changed, at the version that was read.
import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";
import type { WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";
import { MIGRATE_FUNCTION } from "#api/workload/oaas/classes/indexes.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { NoWorkflow } from "../../check.ts";
import type { Carried } from "../../inline-state.ts";
import {
  FunctionError,
  needsRollout,
  ObjectError,
  stateAway,
  throwCommitFailure,
} from "../../errors.ts";
import type { Answer, FunctionHandler, FunctionHandlers } from "../../serve.ts";
import { ALARM_OPTION, type Alarms } from "../state/alarms.ts";
import { CallState, openEmptyTables, type Changes } from "./call-state.ts";
import { callableMethods, durableOf, type MethodOptions } from "../api/decorators.ts";
import { Later } from "../api/deferred-effects.ts";
import type { HostedClass, MethodCall, ObjectClass } from "./method-call.ts";
import { refusalOfTarget } from "./method-call.ts";
import { completedAnswer, completedFailure } from "./answers.ts";
import { Attempt } from "./attempt.ts";
import { grantAnswerOf, isGrantRun } from "./grants.ts";
import { encodeResponse, HttpAnswer, requestOf } from "./http.ts";
import { assertQueuedCalls, withSizes } from "./limits.ts";
import { methodWorld, type OwnObject } from "./method-world.ts";
import { assertKnownMigrations, migrationsOf } from "../state/migrations.ts";
import { bind, runBound, type Condition } from "../api/binding.ts";
import { Granted } from "../api/grants.ts";
import { indexesOf, indexWarnings } from "../api/indexes.ts";
import { ObjectRef } from "../api/object-ref.ts";
import { decodeArgument, decodePayload, encodeArgument, encodeResult } from "../state/payloads.ts";
import { isRowKey } from "../state/row-keys.ts";
import { copyInitialValues, largeFields } from "../state/state.ts";
import { laterKeysOf } from "./nested/keys.ts";
import { Reruns } from "./nested/reruns.ts";
import type { Run } from "./run.ts";
import { commitOutcome, entrySourceOf, loadObject, planDeletion, planErasure } from "./storage.ts";
import type { Commit } from "./storage.ts";
import { runUnsynced } from "./unsynced.ts";
import { withWatchHeaders } from "./watch-headers.ts";
import { checkWorldOf } from "./workflow/check.ts";
import { Replayed } from "./workflow/replay.ts";
import { Suspended } from "./workflow/wait-rules.ts";
import type { CheckCondition } from "./workflow/workflow.ts";
import type { HostWorld } from "../api/world.ts";

export type { ObjectClass } from "./method-call.ts";

/**
 * The most runs of a method after version conflicts. They are rare, because calls on one object run
 * in turn.
 */
const RUNS_MAX = 5;
/**
 * A method is given up this long before the deadline of its call, or a twentieth of the time if
 * that is less. The failure is then recorded under the idempotency key, so a retry runs nothing.
 */
const DEADLINE_MARGIN_MS = 1_000;
const DEADLINE_MARGIN_SHARE = 1 / 20;
const NOW_A_WORKFLOW =
  "is a workflow, but this call began before it was one, or deferNewFormats is on";
const RESTORE_ADVICE =
  "restore the method until its calls have ended, and give the new one another name";
const WAS_A_WORKFLOW = "is no longer a workflow, but this call was stored as one";

/** A handler per decorated method of the class; no other name can be called. */
export function classHandlers(
  target: ObjectClass,
  world: HostWorld,
  commit: Commit = commitOutcome,
): FunctionHandlers {
  const handlers = Object.create(null) as Record<string, FunctionHandler>;
  const methods = callableMethods(target);
  const migrations = migrationsOf(target);
  const hosted: HostedClass = {
    target,
    methods,
    migrations,
    indexes: indexesOf(target),
    world,
    commit,
    loggedWarnings: new Set(),
    reruns: new Reruns(),
  };
  for (const [name, options] of methods) handlers[name] = handlerOf(hosted, name, options);
  if (migrations.length > 0) handlers[MIGRATE_FUNCTION] = handlerOf(hosted, MIGRATE_FUNCTION, {});
  return handlers;
}

function handlerOf(hosted: HostedClass, name: string, options: MethodOptions): FunctionHandler {
  return async (call) => {
    if (call.check !== undefined && options.workflow !== true) throw new NoWorkflow();
    const { remainingMs } = call;
    const startMs = performance.now();
    const endMs =
      startMs + remainingMs - Math.min(DEADLINE_MARGIN_MS, remainingMs * DEADLINE_MARGIN_SHARE);
    if (call.object === undefined && options.stateless !== true) {
      const route = options.http === undefined ? "invokes" : "http";
      const path = `/api/class/${call.class}/objects/ID/${route}/${name}`;
      throw new FunctionError("INVALID_REQUEST", `${name} is a method of an object: call ${path}`);
    }
    if (WATCH_OPTION in call.options && options.readonly !== true) {
      throw new FunctionError(
        "INVALID_REQUEST",
        `${name} is not readonly, so it cannot be watched`,
      );
    }
    if ((options.workflow === true) !== (call.terms?.workflow !== undefined)) {
      const text = `${name} ${options.workflow === true ? NOW_A_WORKFLOW : WAS_A_WORKFLOW}`;
      // No rollout changes a stored call, so that one fails until it is given up.
      if (call.durable === undefined) throw needsRollout(text);
      throw new FunctionError("SYSTEM_ERROR", `${text}: ${RESTORE_ADVICE}`);
    }
    const ref = ObjectRef.from(call.class, call.partition, call.object ?? "none");
    const world = call.check === undefined ? hosted.world : checkWorldOf(hosted.world, call.check);
    const ctx: MethodCall = { ...hosted, world, name, options, ref, call, startMs, endMs };
    const run = (): Promise<Answer> => callWithRetries(ctx);
    return await (call.carried?.isUnsynced === true ? runUnsynced(ctx, run) : run());
  };
}

async function callStateless(ctx: MethodCall, attempt: Attempt): Promise<Answer> {
  const argument = argumentOf(ctx);
  if (await readIsCancelledAlarm(ctx)) return answerOf(ctx, null);
  const object = new ctx.target();
  bindObject(ctx, object, attempt, undefined);
  copyInitialValues(object);
  openEmptyTables(object);
  return answerOf(ctx, await attempt.perform(() => runMethod(ctx, attempt, object, argument)));
}

/** Runs a workflow until it ends or suspends. The attempt's report tells the member which. */
async function callWorkflow(
  ctx: MethodCall,
  attempt: Attempt,
  terms: WorkflowTerms,
): Promise<Answer> {
  const argument = argumentOf(ctx);
  const workflow = await attempt.openWorkflow(terms, (condition) =>
    evaluateCondition(ctx, condition),
  );
  const hasBegun = attempt.hasBegun || terms.wait !== undefined;
  if (!hasBegun && (await readIsCancelledAlarm(ctx))) return answerOf(ctx, null);
  const object = new ctx.target();
  for (const field of Object.keys(object)) {
    const refuse = (): never => workflow.refuseState(`the field ${field}`);
    Object.defineProperty(object, field, { get: refuse, set: refuse });
  }
  bindObject(ctx, object, attempt, undefined);
  return await attempt
    .perform(async () => answerOf(ctx, await runMethod(ctx, attempt, object, argument)))
    .catch((cause: unknown) => {
      if (cause instanceof Suspended || cause instanceof Replayed) return answerOf(ctx, null);
      throw cause;
    });
}

/** Runs the condition of a workflow in this process, with the workflow's principal. */
async function evaluateCondition(
  workflow: MethodCall,
  condition: Condition,
): ReturnType<CheckCondition> {
  const { method: name, argument } = condition;
  const { world, ref, methods } = workflow;
  const { payload, options } = encodeArgument(argument, name, (text) => world.warn(text, ref));
  const notStored = { id: undefined, durable: undefined, terms: undefined };
  const call = { ...workflow.call, ...notStored, function: name, payload, options };
  const what = { ...workflow, name, options: methods.get(name) ?? {}, call, isCondition: true };
  const attempt = new Attempt(what);
  const answer = await callOnObject(what, attempt, undefined).catch((cause: unknown) => {
    throw cause instanceof FunctionError && cause.code === "APP_ERROR" ? cause.cause : cause;
  });
  return {
    value: decodePayload(String(answer.payload), answer.headers),
    version: attempt.run.version,
  };
}

/** Whether the call is an alarm that was cancelled, for a method that does not load its object. */
async function readIsCancelledAlarm(ctx: MethodCall): Promise<boolean> {
  if (!(ALARM_OPTION in ctx.call.options)) return false;
  const readOptions = { newest: true, withoutRows: true, isWriter: false };
  const { system } = await loadObject(ctx.world, ctx.ref, readOptions);
  return isCancelledAlarm(ctx, system.alarms);
}

function argumentOf(ctx: MethodCall): unknown {
  return requestOf(ctx) ?? decodeArgument(ctx.call);
}

function callOnce(ctx: MethodCall, attempt: Attempt, tries: number): Promise<Answer> {
  const { options, call } = ctx;
  if (call.terms?.workflow !== undefined) return callWorkflow(ctx, attempt, call.terms.workflow);
  if (options.stateless === true) return callStateless(ctx, attempt);
  return callOnObject(ctx, attempt, tries === 1 ? call.carried : undefined);
}

async function callWithRetries(ctx: MethodCall): Promise<Answer> {
  const isWatch = WATCH_OPTION in ctx.call.options;
  // A watch outlasts a data pod that is away, also if only its queries need that pod.
  const needsState = ctx.options.stateless !== true || isWatch;
  for (let tries = 1; ; tries += 1) {
    const attempt = new Attempt(ctx);
    try {
      const pendingAnswer = callOnce(ctx, attempt, tries);
      const answer = await (isWatch ? withWatchHeaders(pendingAnswer, attempt.run) : pendingAnswer);
      return completedAnswer(ctx, attempt, answer);
    } catch (cause: unknown) {
      const isFatal = attempt.run.abandonment?.kind === "fatal";
      const isStateFailure = needsState && !isFatal && cause instanceof ObjectError;
      if (isStateFailure && isTransient(ctx, cause)) throw stateAway(cause);
      const isConflict = isStateFailure && cause.code === "VERSION_MISMATCH";
      if (isConflict) await attempt.withdrawChunks();
      if (isConflict && mayRerun(ctx, attempt.run) && tries < RUNS_MAX) continue;
      throw completedFailure(ctx, attempt, cause);
    }
  }
}

/** Checks the argument and calls the method, each within the time limit. */
async function runMethod(
  ctx: MethodCall,
  attempt: Attempt,
  object: object,
  argument: unknown,
): Promise<unknown> {
  const { name } = ctx;
  const { run } = attempt;
  const { input, http } = ctx.options;
  const body = (object as Record<string, (argument: unknown) => unknown>)[name];
  const parsed =
    (input ?? attempt.workflow) === undefined ? argument : await attempt.parse(argument);
  const result = await run.within(() => runBound(object, () => body?.call(object, parsed)));
  if (http === undefined || !(result instanceof Response)) return result;
  return await run.within(() => encodeResponse(ctx, result));
}

/**
 * Whether a failure of the data service allows a retry. A timeout does only in a readonly method,
 * because the request may have taken effect.
 */
function isTransient({ options }: MethodCall, { retry, code, cause }: ObjectError): boolean {
  if (cause instanceof GrpcFailure && cause.code === "OVERLOADED") return true;
  return retry.kind !== "never" || (code === "DEADLINE_EXCEEDED" && options.readonly === true);
}

/**
 * Whether the host may rerun the method after a version conflict. A durable call is retried by the
 * data service instead, because only a new attempt loads the steps.
 */
function mayRerun({ options }: MethodCall, run: Run): boolean {
  return !run.hasEffects && durableOf(options) === undefined;
}

async function callOnObject(
  ctx: MethodCall,
  attempt: Attempt,
  carried: Carried | undefined,
): Promise<Answer> {
  const { name, options, ref, call, world, migrations } = ctx;
  const argument = argumentOf(ctx);
  const { run } = attempt;
  if (durableOf(options) !== undefined) await attempt.openSteps();
  else if (call.terms?.notes === "some") await attempt.openNotes();
  const object = new ctx.target();
  const isAlarm = ALARM_OPTION in call.options;
  const { stored, system, version } = await loadObject(world, ref, {
    // A replica that lags might not list the alarm yet, or still list a removed member.
    newest: isAlarm || ctx.isCondition === true || isGrantRun(ctx),
    withoutRows: !Object.keys(object).some(isRowKey),
    isWriter: options.readonly !== true,
    carried,
  });
  run.version = version;
  if (performance.now() >= ctx.endMs) {
    // The method has not run, so the call stays open for a retry.
    throw stateAway(new ObjectError("DEADLINE_EXCEEDED", "reading it took all of the time", {}));
  }
  const isCancelled = isCancelledAlarm(ctx, system.alarms);
  // A cancelled alarm still finishes if it has had effects, unless that would recreate a deleted
  // object.
  if (isCancelled && !(attempt.hasBegun && stored !== undefined)) return answerOf(ctx, null);
  if (name === MIGRATE_FUNCTION && stored === undefined) return answerOf(ctx, null);
  assertKnownMigrations(system, migrations.length);
  const alarms = new Map(system.alarms);
  if (isAlarm && !isCancelled) alarms.delete(name);
  const checkOutsideStep = (action: string): void => attempt.checkOutsideStep(action);
  const later = new Later(ref, world, alarms, checkOutsideStep, laterKeysOf(ctx));
  const own: OwnObject = { stored, later, isWritten: false };
  bindObject(ctx, object, attempt, own);
  const warn = (message: string): void => world.warn(message, ref);
  const entries = entrySourceOf(world, ref, attempt);
  const state = new CallState(object, { stored, system, migrations, entries, warn });
  const close = (): void => {
    own.later.close();
    state.close();
    Object.freeze(object);
  };
  const { changes, answer } = await attempt
    .perform(async () => {
      const result = await runMethod(ctx, attempt, object, argument);
      // The host still awaits open steps, such as the losers of a race. Their changes must not
      // count.
      close();
      const changes = own.later.isDestroyed ? undefined : state.changes();
      for (const message of indexWarnings(ctx.indexes, object)) warn(message);
      // A result that cannot be sent fails the call before anything is written.
      return { changes, answer: answerOf(ctx, result) };
    })
    .catch((cause: unknown) => {
      close();
      throw cause;
    });
  if (options.readonly === true) assertUnchanged(name, changes?.changed ?? [], own.later);
  else await commitChanges(ctx, own, { state, changes, run }).catch(throwCommitFailure);
  return answer;
}

/**
 * Commits the outcome of a method. `changes` is undefined if the method has destroyed its object.
 */
async function commitChanges(
  ctx: MethodCall,
  { stored, later, isWritten }: OwnObject,
  { state, changes, run }: { state: CallState; changes: Changes | undefined; run: Run },
): Promise<void> {
  const { world, ref, commit } = ctx;
  assertQueuedCalls(later.calls.length);
  await assertTargets(ctx, later);
  if (changes === undefined) {
    await commit(world, ref, (later.isErased ? planErasure : planDeletion)(stored, later.calls));
    return;
  }
  const batch = await state.planWrite(changes, later);
  const carried = isWritten ? undefined : ctx.call.carried;
  if (batch !== undefined && carried?.takeWrite(batch, mayRerun(ctx, run)) !== true) {
    await commit(world, ref, { kind: "write", batch }).catch((cause: unknown) => {
      if (!isWritten || !(cause instanceof ObjectError) || cause.code !== "VERSION_MISMATCH")
        throw withSizes(cause, batch);
      const text = `${ctx.name} has called set on its own object, so its changes cannot be stored`;
      throw new Error(`${text}: assign the field instead`, { cause });
    });
  }
  for (const line of largeFields(changes.fields, ctx.loggedWarnings)) world.log("warn", line, ref);
}

/** The object then refuses new properties, because a misspelt field would be lost silently. */
function bindObject(
  ctx: MethodCall,
  object: object,
  attempt: Attempt,
  own: OwnObject | undefined,
): void {
  const { ref, call } = ctx;
  bind(object, {
    ref,
    method: ctx.name,
    indexes: ctx.indexes,
    workflow: attempt.workflow,
    world: methodWorld(ctx, attempt, own),
    later: own?.later,
    caller: () => {
      attempt.run.dependsOnCaller = true;
      return call.caller;
    },
    // A rerun may be the first under the derived key, and its author relies on one id.
    callId: call.terms?.rawId ?? call.id,
    step: attempt.step,
    emit: (value) => attempt.emit(value),
  });
  Object.preventExtensions(object);
}

function answerOf(ctx: MethodCall, result: unknown): Answer {
  const { name, world, ref } = ctx;
  if (result instanceof Granted) return grantAnswerOf(ctx, result);
  if (result instanceof HttpAnswer) return result;
  return encodeResult(result, name, (message) => world.warn(message, ref));
}

function isCancelledAlarm({ name, call }: MethodCall, alarms: Alarms): boolean {
  const id = call.options[ALARM_OPTION];
  return id !== undefined && alarms.get(name) !== id;
}

function assertUnchanged(name: string, changed: readonly string[], later: Later): void {
  if (changed.length > 0)
    throw new Error(`${name} is readonly and has changed ${changed.join(", ")}`);
  if (later.isErased) throw new Error(`${name} is readonly and has called erase`);
  if (later.isDestroyed) throw new Error(`${name} is readonly and has called destroy`);
  if (later.calls.length > 0) {
    throw new Error(`${name} is readonly and has sent a call or changed an alarm`);
  }
}

/** Throws if a send or an alarm names a method that cannot be called. */
async function assertTargets(ctx: MethodCall, later: Later): Promise<void> {
  for (const target of later.targets) {
    const refusal = await refusalOfTarget(ctx, target.ref, target.method);
    if (refusal === undefined) continue;
    throw new Error(`${target.action} of ${target.method} on ${target.ref}: ${refusal}`);
  }
}
