// Runs the methods of a class: reads the object, fills the fields, calls the method, and writes
// what has changed at the version that was read.
import { errorMessage } from "#api/base/index.ts";

import { FunctionError, isLockConflict, ObjectError, stateAway } from "../errors.ts";
import type { Answer, FunctionHandler, FunctionHandlers, Invocation } from "../serve.ts";
import { jsonAnswer, jsonPayload } from "../serve.ts";
import { membersOf } from "./decorators.ts";
import type { MethodOptions } from "./decorators.ts";
import { isOaaSError } from "./errors.ts";
import { Later } from "./later.ts";
import type { Binding } from "./oaas-object.ts";
import { bind } from "./oaas-object.ts";
import { ObjectRef } from "./object-ref.ts";
import { assertTypes, changesOf, fill, largeFields, textsOf } from "./state.ts";
import type { World } from "./world.ts";

/** A class that authors write. */
export type ObjectClass = new () => object;

/** Another writer may be faster this often; calls on one object run in turn, so it is rare. */
const TRIES = 5;

/** A handler per decorated method of the class; no other name can be called. */
export function classHandlers(target: ObjectClass, world: World): FunctionHandlers {
  const handlers = Object.create(null) as Record<string, FunctionHandler>;
  const told = new Set<string>();
  for (const [name, mark] of membersOf(target)) {
    if (mark.kind !== "method") continue;
    handlers[name] = handlerOf({ target, name, options: mark.options, world, told });
  }
  return handlers;
}

interface Method {
  readonly target: ObjectClass;
  readonly name: string;
  readonly options: MethodOptions;
  readonly world: World;
  /** Large fields of the class that were told of. */
  readonly told: Set<string>;
}

function handlerOf(method: Method): FunctionHandler {
  const { target, name, options, world } = method;
  return async (call) => {
    const payload = jsonPayload(call);
    if (options.stateless === true) {
      const ref = ObjectRef.from(call.class, call.partition, call.object ?? "none");
      const object = open(target, { ref, world, later: undefined });
      return jsonAnswer((await run(object, name, payload, limitOf(call, options))) ?? null);
    }
    if (call.object === undefined) {
      const path = `/api/class/${call.class}/objects/ID/invokes/${name}`;
      throw new FunctionError("INVALID_REQUEST", `${name} is a method of an object: call ${path}`);
    }
    const ref = ObjectRef.from(call.class, call.partition, call.object);
    return await callObject({ ...method, ref, payload, call });
  };
}

interface ObjectCall extends Method {
  readonly ref: ObjectRef;
  readonly payload: unknown;
  readonly call: Invocation;
}

async function callObject(what: ObjectCall): Promise<Answer> {
  for (let tries = 1; ; tries += 1) {
    const seen: Seen = { touched: false, conflict: undefined };
    try {
      return await attempt(what, watched(what.world, seen), seen);
    } catch (cause: unknown) {
      if (seen.conflict !== undefined) throw seen.conflict;
      const isRace = cause instanceof ObjectError && cause.code === "VERSION_MISMATCH";
      if (cause instanceof ObjectError && cause.retry.kind !== "never") throw stateAway(cause);
      // What the method has done elsewhere would be done again.
      if (!isRace || seen.touched || tries === TRIES) throw cause;
    }
  }
}

/** What a method has done elsewhere. */
interface Seen {
  touched: boolean;
  /** A call was refused to prevent a deadlock; the method may have caught it. */
  conflict: Error | undefined;
}

async function attempt(what: ObjectCall, world: World, seen: Seen): Promise<Answer> {
  const { target, name, options, ref, payload, call } = what;
  const stored = await world.read(ref);
  const later = new Later();
  const object = open(target, { ref, world, later });
  if (stored !== undefined) fill(object, stored.entries);
  const before = textsOf(object);
  const result = await run(object, name, payload, limitOf(call, options));
  if (seen.conflict !== undefined) throw seen.conflict;
  assertTypes(new target(), object);
  const set = changesOf(before, textsOf(object));
  const changed = Object.keys(set);
  if (changed.length > 0 && options.readonly === true) {
    throw new Error(`${name} is readonly and has changed ${changed.join(", ")}`);
  }
  const { calls } = later;
  if (calls.length > 0 && options.readonly === true) {
    throw new Error(`${name} is readonly and has sent a call or changed an alarm`);
  }
  const isNew = stored === undefined && options.readonly !== true;
  if (changed.length > 0 || isNew || calls.length > 0) {
    const all = isNew ? Object.fromEntries(textsOf(object)) : set;
    const batch = { set: all, expectedVersion: stored?.version ?? 0n };
    await what.world.write(ref, calls.length === 0 ? batch : { ...batch, later: calls });
    for (const line of largeFields(all, what.told)) what.world.log("warn", line, ref);
  }
  return jsonAnswer(result ?? null);
}

/** A new object that takes no further fields: a misspelt one would be lost in silence. */
function open(target: ObjectClass, binding: Binding): object {
  const object = new target();
  bind(object, binding);
  return Object.preventExtensions(object);
}

async function run(
  object: object,
  name: string,
  payload: unknown,
  limitMs: number,
): Promise<unknown> {
  const body = (object as Record<string, (argument: unknown) => unknown>)[name];
  const endMs = performance.now() + limitMs;
  let timer: NodeJS.Timeout | undefined;
  try {
    const result = body?.call(object, payload);
    // A method that has returned a plain value needs no timer, which costs more than most methods.
    if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then !== "function")
      return result;
    const late = Promise.withResolvers<never>();
    timer = setTimeout(
      () => {
        late.reject(new FunctionError("SYSTEM_ERROR", `${name} took longer than ${limitMs} ms`));
      },
      Math.max(0, Math.ceil(endMs - performance.now())),
    );
    return await Promise.race([result, late.promise]);
  } catch (cause: unknown) {
    if (isOaaSError(cause)) throw new FunctionError("APP_ERROR", errorMessage(cause), cause);
    throw cause;
  } finally {
    clearTimeout(timer);
  }
}

function limitOf(call: Invocation, options: MethodOptions): number {
  return Math.min(options.timeout ?? call.remainingMs, call.remainingMs);
}

/** The same world; notes when something was done there that a second try would do again. */
function watched(world: World, seen: Seen): World {
  const touching =
    <A extends readonly unknown[], R>(act: (...args: A) => R) =>
    (...args: A): R => {
      seen.touched = true;
      return act(...args);
    };
  return {
    read: (ref) => world.read(ref),
    write: touching((ref, batch) => world.write(ref, batch)),
    delete: touching((ref) => world.delete(ref)),
    invoke: touching(async (ref, name, payload) => {
      try {
        return await world.invoke(ref, name, payload);
      } catch (cause: unknown) {
        if (isLockConflict(cause)) seen.conflict = cause;
        throw cause;
      }
    }),
    send: touching((ref, name, payload) => world.send(ref, name, payload)),
    log: (level, message, ref) => world.log(level, message, ref),
  };
}
