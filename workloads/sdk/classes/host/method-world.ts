// The world as a running method sees it. It notes in the trace what the method does there, sends
// the nested calls of a durable method through its steps, and defers the deletion of its object.
import { WATCH_OPTION } from "#api/workload/watch.ts";

import { isLockConflict } from "../../errors.ts";
import type { ObjectState } from "../../object-client.ts";
import type { Later } from "../api/later.ts";
import type { MethodCall, Trace } from "./method-call.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import type { Steps } from "./steps.ts";
import type { World } from "../api/world.ts";

/** The object of a method. */
export interface Own {
  /** What a deletion at the end expects to find. Unset if the method has deleted it already. */
  stored: ObjectState | undefined;
  readonly later: Later;
  /** Undefined unless the method is durable. */
  readonly steps: Steps | undefined;
}

/** The world of one run of a method. */
export function methodWorld(what: MethodCall, own: Own, trace: Trace): World {
  const { world } = what;
  const reading =
    <A extends readonly unknown[], R>(act: (...args: A) => R) =>
    (...args: A): R => {
      trace.dependsOnCaller = true;
      return act(...args);
    };
  const changing = <A extends readonly unknown[], R>(act: (...args: A) => R) =>
    reading((...args: A): R => {
      trace.hasEffects = true;
      return act(...args);
    });
  return {
    read: reading((ref, options) => trace.waits.track(world.read(ref, options))),
    readEntry: reading((ref, key) => trace.waits.track(world.readEntry(ref, key))),
    write: changing((ref, batch) => world.write(ref, batch)),
    delete: changing((ref) => deleteFrom(what, own, ref)),
    invoke: changing(async (ref, name, payload) => {
      try {
        const called = (own.steps ?? world).invoke(ref, name, payload);
        // Only a watch may repeat a nested call, which it does with every run anyway.
        return await (WATCH_OPTION in what.call.options ? trace.waits.track(called) : called);
      } catch (cause: unknown) {
        if (isLockConflict(cause)) trace.failure ??= cause;
        throw cause;
      }
    }),
    send: changing((ref, name, payload) => world.send(ref, name, payload)),
    signUpload: reading((ref, key, wish) => trace.waits.track(world.signUpload(ref, key, wish))),
    signDownload: reading((ref, key, name) =>
      trace.waits.track(world.signDownload(ref, key, name)),
    ),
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
  if ((await world.read(ref, { newest: true, withoutRows: true })) !== undefined) return;
  own.stored = undefined;
  own.later.destroy();
}
