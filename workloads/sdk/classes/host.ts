// Runs the methods of a class: reads the object, fills the fields, calls the method, and writes
// what has changed at the version that was read.
import { errorMessage } from "#api/base/index.ts";

import { FunctionError, isLockConflict, ObjectError, stateAway } from "../errors.ts";
import type { ObjectState } from "../object-client.ts";
import type { Answer, FunctionHandler, FunctionHandlers, Invocation } from "../serve.ts";
import type { Alarms } from "./alarms.ts";
import { ALARM_OPTION, alarmsOf } from "./alarms.ts";
import { assertTargets, commitDeletion, commitState } from "./commit.ts";
import { callableMethods, timeoutOf } from "./decorators.ts";
import type { MethodOptions } from "./decorators.ts";
import { isOaaSError } from "./errors.ts";
import { Later } from "./later.ts";
import type { Binding } from "./oaas-object.ts";
import { bind } from "./oaas-object.ts";
import { ObjectRef } from "./object-ref.ts";
import { decodeArgument, encodeResult } from "./payloads.ts";
import { copyInitialValues, Fields, largeFields } from "./state.ts";
import type { World } from "./world.ts";

/** A class that authors write. */
export type ObjectClass = new () => object;

/** Another writer may be faster this often; calls on one object run in turn, so it is rare. */
const TRIES = 5;
/**
 * A method is given up this long before the deadline of its call, or a twentieth of the time if
 * that is less. The failure is then recorded under the idempotency key, so a retry runs nothing.
 */
const ANSWER_MS = 1_000;
const ANSWER_SHARE = 1 / 20;

/** A handler per decorated method of the class; no other name can be called. */
export function classHandlers(target: ObjectClass, world: World): FunctionHandlers {
  const handlers = Object.create(null) as Record<string, FunctionHandler>;
  const told = new Set<string>();
  const methods = callableMethods(target);
  for (const [name, options] of methods) {
    handlers[name] = handlerOf({ target, methods, name, options, world, told });
  }
  return handlers;
}

interface Method {
  readonly target: ObjectClass;
  /** All methods of the class. */
  readonly methods: ReadonlyMap<string, MethodOptions>;
  readonly name: string;
  readonly options: MethodOptions;
  readonly world: World;
  /** Large fields of the class that were warned of. */
  readonly told: Set<string>;
}

interface MethodCall extends Method {
  readonly ref: ObjectRef;
  readonly call: Invocation;
  /** When the method is given up at the latest, as of performance.now(). */
  readonly endMs: number;
}

function handlerOf(method: Method): FunctionHandler {
  const { name, options } = method;
  return async (call) => {
    const { remainingMs } = call;
    const endMs = performance.now() + remainingMs - Math.min(ANSWER_MS, remainingMs * ANSWER_SHARE);
    if (call.object === undefined && options.stateless !== true) {
      const path = `/api/class/${call.class}/objects/ID/invokes/${name}`;
      throw new FunctionError("INVALID_REQUEST", `${name} is a method of an object: call ${path}`);
    }
    return await callWithRetries({
      ...method,
      ref: ObjectRef.from(call.class, call.partition, call.object ?? "none"),
      call,
      endMs,
    });
  };
}

async function callWithRetries(what: MethodCall): Promise<Answer> {
  if (what.options.stateless === true) return await callStateless(what);
  for (let tries = 1; ; tries += 1) {
    const seen: Seen = { touched: false, conflict: undefined };
    try {
      return await attempt(what, seen);
    } catch (cause: unknown) {
      if (seen.conflict !== undefined) throw seen.conflict;
      const isRace = cause instanceof ObjectError && cause.code === "VERSION_MISMATCH";
      if (cause instanceof ObjectError && cause.retry.kind !== "never") throw stateAway(cause);
      // What the method has done elsewhere would be done again.
      if (!isRace || seen.touched || tries === TRIES) throw cause;
    }
  }
}

async function callStateless(what: MethodCall): Promise<Answer> {
  const { target, name, ref, world, call } = what;
  const argument = decodeArgument(call);
  const warn = (message: string): void => world.warn(message, ref);
  if (ALARM_OPTION in call.options) {
    const stored = await world.read(ref, { newest: true });
    if (isCancelledAlarm(what, alarmsOf(stored))) return encodeResult(null, name, warn);
  }
  const object = open(target, { ref, world, later: undefined, caller: call.caller });
  copyInitialValues(object);
  return encodeResult(await run(what, object, argument), name, warn);
}

/** What a method has done elsewhere. */
interface Seen {
  touched: boolean;
  /** A call was refused to prevent a deadlock; the method may have caught it. */
  conflict: Error | undefined;
}

/** The object of a method. */
interface Own {
  /** What the write at the end expects to find. */
  stored: ObjectState | undefined;
  readonly later: Later;
}

async function attempt(what: MethodCall, seen: Seen): Promise<Answer> {
  const { target, name, options, ref, call, world } = what;
  const argument = decodeArgument(call);
  const warn = (message: string): void => world.warn(message, ref);
  const isAlarm = ALARM_OPTION in call.options;
  // A replica that lags might not list the alarm yet.
  const stored = await world.read(ref, { newest: isAlarm });
  if (performance.now() >= what.endMs) {
    // The method has not run, so the call stays open for a retry.
    throw stateAway(new ObjectError("DEADLINE_EXCEEDED", "reading it took all of the time", {}));
  }
  const alarms = new Map(alarmsOf(stored));
  if (isCancelledAlarm(what, alarms)) return encodeResult(null, name, warn);
  if (isAlarm) alarms.delete(name);
  const later = new Later(ref, world, alarms);
  const own: Own = { stored, later };
  const object = open(target, { ref, world: watched(what, own, seen), later, caller: call.caller });
  const fields = new Fields(object, stored);
  const result = await run(what, object, argument).finally(() => {
    later.close();
    Object.freeze(object);
  });
  if (seen.conflict !== undefined) throw seen.conflict;
  const changes = later.isDestroyed ? undefined : fields.changes(warn);
  // A result that cannot be sent fails the call before anything is written.
  const answer = encodeResult(result, name, warn);
  if (options.readonly === true) {
    assertUnchanged(name, changes?.changed ?? [], later);
    return answer;
  }
  const commit = { world, ref, ...own };
  await assertTargets(commit, what.methods);
  if (changes === undefined) {
    await commitDeletion(commit);
    return answer;
  }
  await commitState(commit, changes.entries);
  for (const line of largeFields(changes.entries, what.told)) world.log("warn", line, ref);
  return answer;
}

function isCancelledAlarm({ name, call }: MethodCall, alarms: Alarms): boolean {
  const id = call.options[ALARM_OPTION];
  return id !== undefined && alarms.get(name) !== id;
}

function assertUnchanged(name: string, changed: readonly string[], later: Later): void {
  if (changed.length > 0)
    throw new Error(`${name} is readonly and has changed ${changed.join(", ")}`);
  if (later.isDestroyed) throw new Error(`${name} is readonly and has called destroy`);
  if (later.calls.length > 0) {
    throw new Error(`${name} is readonly and has sent a call or changed an alarm`);
  }
}

/** A new object that takes no further fields: a misspelt one would be lost in silence. */
function open(target: ObjectClass, binding: Binding): object {
  const object = new target();
  bind(object, binding);
  return Object.preventExtensions(object);
}

async function run(what: MethodCall, object: object, argument: unknown): Promise<unknown> {
  const { name, options } = what;
  const body = (object as Record<string, (argument: unknown) => unknown>)[name];
  const startMs = performance.now();
  const limitMs = Math.ceil(
    Math.min(timeoutOf(options) ?? Number.POSITIVE_INFINITY, what.endMs - startMs),
  );
  let timer: NodeJS.Timeout | undefined;
  try {
    const result = body?.call(object, argument);
    // A method that has returned a plain value needs no timer, which costs more than most methods.
    if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then !== "function")
      return result;
    const late = Promise.withResolvers<never>();
    timer = setTimeout(
      () => {
        late.reject(new FunctionError("SYSTEM_ERROR", `${name} took longer than ${limitMs} ms`));
      },
      Math.max(0, Math.ceil(startMs + limitMs - performance.now())),
    );
    return await Promise.race([result, late.promise]);
  } catch (cause: unknown) {
    if (isOaaSError(cause)) throw new FunctionError("APP_ERROR", errorMessage(cause), cause);
    throw cause;
  } finally {
    clearTimeout(timer);
  }
}

/** The world of a method: notes when something was done there that a second try would do again. */
function watched(what: MethodCall, own: Own, seen: Seen): World {
  const { world } = what;
  const touching =
    <A extends readonly unknown[], R>(act: (...args: A) => R) =>
    (...args: A): R => {
      seen.touched = true;
      return act(...args);
    };
  return {
    read: (ref) => world.read(ref),
    write: touching((ref, batch) => world.write(ref, batch)),
    delete: touching((ref) => deleteFrom(what, own, ref)),
    invoke: touching(async (ref, name, payload) => {
      try {
        return await world.invoke(ref, name, payload);
      } catch (cause: unknown) {
        if (isLockConflict(cause)) seen.conflict = cause;
        throw cause;
      }
    }),
    send: touching((ref, name, payload) => world.send(ref, name, payload)),
    refusalOf: (ref, name) => world.refusalOf(ref, name),
    log: (level, message, ref) => world.log(level, message, ref),
    warn: (message, ref) => world.warn(message, ref),
  };
}

/** Deletes an object; the method's own one when the method returns. */
async function deleteFrom(what: MethodCall, own: Own, doomed: ObjectRef): Promise<void> {
  const { world, ref, options } = what;
  const canDestroy = options.readonly !== true && !own.later.isClosed;
  if (canDestroy && doomed.equals(ref)) {
    own.later.destroy();
    return;
  }
  await world.delete(doomed);
  // Partition 0 of a Hashed class, or another case of a Folded id, also names the own object.
  const mayBeOwn = doomed.cls === ref.cls && doomed.id.toLowerCase() === ref.id.toLowerCase();
  if (!canDestroy || !mayBeOwn || own.stored === undefined) return;
  if ((await world.read(ref, { newest: true })) !== undefined) return;
  own.stored = undefined;
  own.later.destroy();
}
