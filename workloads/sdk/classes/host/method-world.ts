// The World that a running method sees. Its requests go through its attempt, and the deletion of
// its own object is deferred until it returns.
import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";

import type { ObjectState } from "../../object-client.ts";
import type { Later } from "../api/deferred-effects.ts";
import type { MethodCall } from "./method-call.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import type { Attempt } from "./attempt.ts";
import { QueryLog } from "./query-log.ts";
import type { World } from "../api/world.ts";

/** The object on which a method runs. */
export interface OwnObject {
  /**
   * The stored state, whose version a deletion at the end expects. Unset if the method has deleted
   * the object already.
   */
  stored: ObjectState | undefined;
  readonly later: Later;
  /** Set when the method writes through a proxy to what may be this object. */
  isWritten: boolean;
}

/** The world of one run of a method. `own` is undefined for a stateless method. */
export function methodWorld(ctx: MethodCall, attempt: Attempt, own: OwnObject | undefined): World {
  const { run } = attempt;
  const { world } = ctx;
  const asCaller = <T>(request: Promise<T>): Promise<T> => {
    run.dependsOnCaller = true;
    return request;
  };
  const read = <T>(request: () => Promise<T>): Promise<T> => asCaller(attempt.read(request));
  const open: World = {
    read: (ref, options) => read(() => world.read(ref, options)),
    readEntry: (ref, key) => read(() => world.readEntry(ref, key)),
    find: (request) => {
      attempt.checkInsideStep("query");
      if (WATCH_OPTION in ctx.call.options) (run.queries ??= new QueryLog()).add(request);
      // A method queries its own package with the rights of its class, for every caller.
      return attempt.read(() => world.find(request));
    },
    remember: (ref, query, request) => attempt.remember(ref, query, request),
    write: (ref, batch) => {
      if (own !== undefined && mayBeSame(ref, ctx.ref)) own.isWritten = true;
      return asCaller(attempt.write(`the write to ${ref}`, () => world.write(ref, batch)));
    },
    delete: (ref) => asCaller(deleteFrom(ctx, attempt, own, ref)),
    invoke: (ref, name, payload) => {
      const called = asCaller(attempt.invoke(ref, name, payload));
      // The nested calls of a watch count as waits, so a stall is retried. That is safe only for a
      // watch, which repeats them with every run anyway.
      return WATCH_OPTION in ctx.call.options ? run.waits.track(called) : called;
    },
    send: (ref, name, payload, how) => asCaller(attempt.send(ref, name, payload, how?.key)),
    signUpload: (ref, key, wish) => read(() => world.signUpload(ref, key, wish)),
    signDownload: (ref, key, name) => read(() => world.signDownload(ref, key, name)),
    refusalOf: (ref, name) => world.refusalOf(ref, name),
    log: (level, message, ref) => {
      if (attempt.workflow?.replay.isRepeating !== true) world.log(level, message, ref);
    },
    warn: (message, ref) => world.warn(message, ref),
  };
  if (ctx.isCondition !== true) return open;
  // A change of another object would not wake the workflow.
  const refuse = (ref: ObjectRef | string): never => {
    const text = `${ctx.name} is the condition of a workflow, and cannot use ${ref}`;
    const error = new Error(`${text}: let that object send its news to this one`);
    run.abandon(error);
    throw error;
  };
  return {
    ...open,
    read: refuse,
    readEntry: refuse,
    find: (request) => refuse(`a query of ${request.class}`),
    write: refuse,
    delete: refuse,
    invoke: refuse,
  };
}

/**
 * Deletes an object. The deletion of the method's own object is deferred until the method returns.
 */
async function deleteFrom(
  ctx: MethodCall,
  attempt: Attempt,
  own: OwnObject | undefined,
  doomed: ObjectRef,
): Promise<void> {
  const { world, ref, options } = ctx;
  const canDestroy = own !== undefined && options.readonly !== true && !own.later.isClosed;
  if (canDestroy && doomed.equals(ref)) {
    own.later.destroy();
    return;
  }
  await attempt.write(`the deletion of ${doomed}`, () => world.delete(doomed));
  if (!canDestroy || !mayBeSame(doomed, ref) || own.stored === undefined) return;
  if ((await world.read(ref, { newest: true, withoutRows: true })) !== undefined) return;
  own.stored = undefined;
  own.later.destroy();
}

/**
 * Whether two addresses may name one object, as partition 0 of a Hashed class or another case of a
 * Folded id can.
 */
function mayBeSame(one: ObjectRef, other: ObjectRef): boolean {
  return one.cls === other.cls && one.id.toLowerCase() === other.id.toLowerCase();
}
