// Decides whether a function call is permitted, and which path it takes.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { mayCall } from "#workloads/core/grid/call-metadata/index.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import { callerIn, isInner, needsObjectLock, type CallingHost } from "./function-call.ts";
import { refuseOwnFlow } from "./inner/macro.ts";

/**
 * Throws ACCESS_DENIED unless the caller's credential permits calling the function. Calls from
 * gateways and members were checked by their sender, and are exempt like this member's own.
 * Without certificates, callers cannot be identified and nothing is checked.
 */
export function checkAccess(
  host: CallingHost,
  collection: ServedCollection,
  fn: CollectionFunction,
  call: DataCall,
): void {
  const { callers } = host;
  if (callers === undefined || call.isFromMember || call.isOwn === true) return;
  const caller = callerIn(callers, call.headers);
  if (mayCall(fn.access, collection.name, caller)) return;
  const from = caller === undefined ? "outside" : `functions of ${caller}`;
  throw refuse("ACCESS_DENIED", `function "${fn.name}" is ${fn.access}, not for ${from}`);
}

/** The longest duration of a call: the function's timeout plus the time to wake its workload. */
export function timeLimitMsOf(
  fn: CollectionFunction,
  settings: { readonly invokeTimeoutMs: number },
): number {
  return (fn.timeoutMs === 0 ? settings.invokeTimeoutMs : fn.timeoutMs) + fn.wakeTimeoutMs;
}

/**
 * Whether the partition must record the call and its result. True for asynchronous calls, for
 * macros, for durable functions, and for calls with a request identity unless the function is
 * immutable.
 */
export function isDurableCall(
  call: DataCall,
  fn: CollectionFunction,
  { spec }: Pick<ServedCollection, "spec">,
): boolean {
  // Mst shards keep no invocation records, so macros run there without durability.
  const isMacroRun = fn.macro !== "" && spec.shardType !== "Mst";
  if (call.respondAsync === true || isMacroRun || fn.durable) return true;
  return call.identity !== undefined && !fn.immutable;
}

/** Whether a follower may run the call: true if it is neither durable nor exclusive. */
export function runsOnAnyReplica(
  call: DataCall,
  fn: CollectionFunction,
  collection: Pick<ServedCollection, "spec">,
): boolean {
  return !isDurableCall(call, fn, collection) && !needsObjectLock(fn);
}

/** Throws if the function runs in no site, has no workload, or is exclusive but has no object. */
export function checkCallable(
  collection: ServedCollection,
  fn: CollectionFunction,
  call: DataCall,
): void {
  const name = `function "${fn.name}" of class ${collection.name}`;
  const runsElsewhere = fn.disabled && collection.functions.isPartial(fn.name);
  if (fn.disabled && !runsElsewhere) throw refuse("FUNCTION_DISABLED", `${name} is disabled`);
  if (fn.workflow && call.method !== Method.INVOKE_OBJ) {
    throw refuse("OBJECT_REQUIRED", `${name} is a workflow: call it on an object`);
  }
  if (needsObjectLock(fn) && call.method !== Method.INVOKE_OBJ) {
    const text = `${name}: concurrency ${fn.concurrency} applies only to calls on an object`;
    throw refuse("OBJECT_REQUIRED", text);
  }
  if (!runsElsewhere && !hasWorkload(fn)) throw refuse("NO_FUNCTION", `${name} has no workload`);
}

/** Throws INVALID_REQUEST if the request could do more than the gateway has authorized. */
export function checkProtectedRequest(fn: CollectionFunction, call: DataCall, object = ""): void {
  // Built-in functions, macros and HTTP functions would act on an object for which no access rule
  // was evaluated.
  if (call.method === Method.INVOKE_FN && object !== "") {
    throw refuse("INVALID_REQUEST", "a call on the class must not name an object");
  }
  // A stored request may run after its function has been changed to a macro.
  const isStored = call.respondAsync === true || fn.durable;
  if (isStored && fn.macro === "") refuseOwnFlow(call.request);
}

/** Whether the function is served, by a workload or by the member itself. */
export function hasWorkload(fn: CollectionFunction): boolean {
  return fn.url !== "" || isInner(fn);
}
