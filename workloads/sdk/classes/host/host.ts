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
import { methodWorld, type Own } from "./method-world.ts";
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
const TRIES = 5;
/**
 * A method is given up this long before the deadline of its call, or a twentieth of the time if
 * that is less. The failure is then recorded under the idempotency key, so a retry runs nothing.
 */
const ANSWER_MS = 1_000;
const ANSWER_SHARE = 1 / 20;
const NOT_STORED = "is a workflow, but this call began before it was one, or deferNewFormats is on";
const KEEP_KIND =
  "restore the method until its calls have ended, and give the new one another name";
const STORED = "is no longer a workflow, but this call was stored as one";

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
    told: new Set(),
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
    const endMs = startMs + remainingMs - Math.min(ANSWER_MS, remainingMs * ANSWER_SHARE);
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
      const text = `${name} ${options.workflow === true ? NOT_STORED : STORED}`;
      // No rollout changes a stored call, so that one fails until it is given up.
      if (call.durable === undefined) throw needsRollout(text);
      throw new FunctionError("SYSTEM_ERROR", `${text}: ${KEEP_KIND}`);
    }
    const ref = ObjectRef.from(call.class, call.partition, call.object ?? "none");
    const world = call.check === undefined ? hosted.world : checkWorldOf(hosted.world, call.check);
    const what: MethodCall = { ...hosted, world, name, options, ref, call, startMs, endMs };
    const run = (): Promise<Answer> => callWithRetries(what);
    return await (call.carried?.isUnsynced === true ? runUnsynced(what, run) : run());
  };
}

async function callStateless(what: MethodCall, attempt: Attempt): Promise<Answer> {
  const argument = argumentOf(what);
  if (await isCancelledWithoutTurn(what)) return answerOf(what, null);
  const object = new what.target();
  bindOwn(what, object, attempt, undefined);
  copyInitialValues(object);
  openEmptyTables(object);
  return answerOf(what, await attempt.perform(() => runMethod(what, attempt, object, argument)));
}

/** Runs a workflow until it ends or suspends. The attempt's report tells the member which. */
async function callWorkflow(
  what: MethodCall,
  attempt: Attempt,
  terms: WorkflowTerms,
): Promise<Answer> {
  const argument = argumentOf(what);
  const workflow = await attempt.openWorkflow(terms, (condition) => check(what, condition));
  const hasBegun = attempt.hasBegun || terms.wait !== undefined;
  if (!hasBegun && (await isCancelledWithoutTurn(what))) return answerOf(what, null);
  const object = new what.target();
  for (const field of Object.keys(object)) {
    const refuse = (): never => workflow.refuseState(`the field ${field}`);
    Object.defineProperty(object, field, { get: refuse, set: refuse });
  }
  bindOwn(what, object, attempt, undefined);
  return await attempt
    .perform(async () => answerOf(what, await runMethod(what, attempt, object, argument)))
    .catch((cause: unknown) => {
      if (cause instanceof Suspended || cause instanceof Replayed) return answerOf(what, null);
      throw cause;
    });
}

/** Runs the condition of a workflow in this process, with the workflow's principal. */
async function check(workflow: MethodCall, condition: Condition): ReturnType<CheckCondition> {
  const { method: name, argument } = condition;
  const { world, ref, methods } = workflow;
  const { payload, options } = encodeArgument(argument, name, (text) => world.warn(text, ref));
  const plain = { id: undefined, durable: undefined, terms: undefined };
  const call = { ...workflow.call, ...plain, function: name, payload, options };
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
async function isCancelledWithoutTurn(what: MethodCall): Promise<boolean> {
  if (!(ALARM_OPTION in what.call.options)) return false;
  const reading = { newest: true, withoutRows: true, isWriter: false };
  const { system } = await loadObject(what.world, what.ref, reading);
  return isCancelledAlarm(what, system.alarms);
}

function argumentOf(what: MethodCall): unknown {
  return requestOf(what) ?? decodeArgument(what.call);
}

function callOnce(what: MethodCall, attempt: Attempt, tries: number): Promise<Answer> {
  const { options, call } = what;
  if (call.terms?.workflow !== undefined) return callWorkflow(what, attempt, call.terms.workflow);
  if (options.stateless === true) return callStateless(what, attempt);
  return callOnObject(what, attempt, tries === 1 ? call.carried : undefined);
}

async function callWithRetries(what: MethodCall): Promise<Answer> {
  const isWatch = WATCH_OPTION in what.call.options;
  // A watch outlasts a data pod that is away, also if only its queries need that pod.
  const needsState = what.options.stateless !== true || isWatch;
  for (let tries = 1; ; tries += 1) {
    const attempt = new Attempt(what);
    try {
      const answering = callOnce(what, attempt, tries);
      const answer = await (isWatch ? withWatchHeaders(answering, attempt.run) : answering);
      return completedAnswer(what, attempt, answer);
    } catch (cause: unknown) {
      const isFatal = attempt.run.abandonment?.kind === "fatal";
      const isOfState = needsState && !isFatal && cause instanceof ObjectError;
      if (isOfState && isPassing(what, cause)) throw stateAway(cause);
      const isRace = isOfState && cause.code === "VERSION_MISMATCH";
      if (isRace) await attempt.withdrawChunks();
      if (isRace && isRepeatable(what, attempt.run) && tries < TRIES) continue;
      throw completedFailure(what, attempt, cause);
    }
  }
}

/** Checks the argument and calls the method, each within the time limit. */
async function runMethod(
  what: MethodCall,
  attempt: Attempt,
  object: object,
  argument: unknown,
): Promise<unknown> {
  const { name } = what;
  const { run } = attempt;
  const { input, http } = what.options;
  const body = (object as Record<string, (argument: unknown) => unknown>)[name];
  const parsed =
    (input ?? attempt.workflow) === undefined ? argument : await attempt.parse(argument);
  const result = await run.within(() => runBound(object, () => body?.call(object, parsed)));
  if (http === undefined || !(result instanceof Response)) return result;
  return await run.within(() => encodeResponse(what, result));
}

/**
 * Whether a failure of the data service allows a retry. A timeout does only in a readonly method,
 * because the request may have taken effect.
 */
function isPassing({ options }: MethodCall, { retry, code, cause }: ObjectError): boolean {
  if (cause instanceof GrpcFailure && cause.code === "OVERLOADED") return true;
  return retry.kind !== "never" || (code === "DEADLINE_EXCEEDED" && options.readonly === true);
}

/**
 * Whether the host may rerun the method after a version conflict. A durable call is retried by the
 * data service instead, because only a new attempt loads the steps.
 */
function isRepeatable({ options }: MethodCall, run: Run): boolean {
  return !run.hasEffects && durableOf(options) === undefined;
}

async function callOnObject(
  what: MethodCall,
  attempt: Attempt,
  carried: Carried | undefined,
): Promise<Answer> {
  const { name, options, ref, call, world, migrations } = what;
  const argument = argumentOf(what);
  const { run } = attempt;
  if (durableOf(options) !== undefined) await attempt.openSteps();
  else if (call.terms?.notes === "some") await attempt.openNotes();
  const object = new what.target();
  const isAlarm = ALARM_OPTION in call.options;
  const { stored, system, version } = await loadObject(world, ref, {
    // A replica that lags might not list the alarm yet, or still list a removed member.
    newest: isAlarm || what.isCondition === true || isGrantRun(what),
    withoutRows: !Object.keys(object).some(isRowKey),
    isWriter: options.readonly !== true,
    carried,
  });
  run.version = version;
  if (performance.now() >= what.endMs) {
    // The method has not run, so the call stays open for a retry.
    throw stateAway(new ObjectError("DEADLINE_EXCEEDED", "reading it took all of the time", {}));
  }
  const isCancelled = isCancelledAlarm(what, system.alarms);
  // A cancelled alarm still finishes if it has had effects, unless that would recreate a deleted
  // object.
  if (isCancelled && !(attempt.hasBegun && stored !== undefined)) return answerOf(what, null);
  if (name === MIGRATE_FUNCTION && stored === undefined) return answerOf(what, null);
  assertKnownMigrations(system, migrations.length);
  const alarms = new Map(system.alarms);
  if (isAlarm && !isCancelled) alarms.delete(name);
  const check = (action: string): void => attempt.checkOutsideStep(action);
  const later = new Later(ref, world, alarms, check, laterKeysOf(what));
  const own: Own = { stored, later, isWritten: false };
  bindOwn(what, object, attempt, own);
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
      const result = await runMethod(what, attempt, object, argument);
      // The host still awaits open steps, such as the losers of a race. Their changes must not
      // count.
      close();
      const changes = own.later.isDestroyed ? undefined : state.changes();
      for (const message of indexWarnings(what.indexes, object)) warn(message);
      // A result that cannot be sent fails the call before anything is written.
      return { changes, answer: answerOf(what, result) };
    })
    .catch((cause: unknown) => {
      close();
      throw cause;
    });
  if (options.readonly === true) assertUnchanged(name, changes?.changed ?? [], own.later);
  else await store(what, own, { state, changes, run }).catch(throwCommitFailure);
  return answer;
}

/**
 * Commits the outcome of a method. `changes` is undefined if the method has destroyed its object.
 */
async function store(
  what: MethodCall,
  { stored, later, isWritten }: Own,
  { state, changes, run }: { state: CallState; changes: Changes | undefined; run: Run },
): Promise<void> {
  const { world, ref, commit } = what;
  assertQueuedCalls(later.calls.length);
  await assertTargets(what, later);
  if (changes === undefined) {
    await commit(world, ref, (later.isErased ? planErasure : planDeletion)(stored, later.calls));
    return;
  }
  const batch = await state.planWrite(changes, later);
  const carried = isWritten ? undefined : what.call.carried;
  if (batch !== undefined && carried?.takeWrite(batch, isRepeatable(what, run)) !== true) {
    await commit(world, ref, { kind: "write", batch }).catch((cause: unknown) => {
      if (!isWritten || !(cause instanceof ObjectError) || cause.code !== "VERSION_MISMATCH")
        throw withSizes(cause, batch);
      const text = `${what.name} has called set on its own object, so its changes cannot be stored`;
      throw new Error(`${text}: assign the field instead`, { cause });
    });
  }
  for (const line of largeFields(changes.fields, what.told)) world.log("warn", line, ref);
}

/** The object then refuses new properties, because a misspelt field would be lost silently. */
function bindOwn(what: MethodCall, object: object, attempt: Attempt, own: Own | undefined): void {
  const { ref, call } = what;
  bind(object, {
    ref,
    method: what.name,
    indexes: what.indexes,
    workflow: attempt.workflow,
    world: methodWorld(what, attempt, own),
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

function answerOf(what: MethodCall, result: unknown): Answer {
  const { name, world, ref } = what;
  if (result instanceof Granted) return grantAnswerOf(what, result);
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
async function assertTargets(what: MethodCall, later: Later): Promise<void> {
  for (const target of later.targets) {
    const refusal = await refusalOfTarget(what, target.ref, target.method);
    if (refusal === undefined) continue;
    throw new Error(`${target.action} of ${target.method} on ${target.ref}: ${refusal}`);
  }
}
