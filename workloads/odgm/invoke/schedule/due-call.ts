// The scheduler's view of a stored call that is due.
import type { Invocation, ListedInvocation } from "#workloads/core/grid/invocations/index.ts";
import {
  holderOf,
  isAlarm,
  queuedRequestOf,
  SEND_FUNCTION,
  sendQueueOf,
} from "#workloads/core/grid/invocations/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";

import type { DurableCall } from "../durable/durable-call.ts";
import { needsObjectLock } from "../function-call.ts";
import type { AttemptKind } from "./budget.ts";

/** A partition that this member leads. */
export type LedPartition = Pick<DurableCall, "collection" | "shard" | "invocations">;

/** How a due call competes with others. */
export interface Standing {
  readonly kind: AttemptKind;
  /** Calls of one lane start one after another, because they need the turn of one object. */
  readonly lane: string | undefined;
  /** The object whose holder the call must wait for. */
  readonly target: Target | undefined;
  /** The function that a send or an alarm calls. */
  readonly callee?: { readonly cls: string; readonly fn: string } | undefined;
}

/** An object of any class. */
export interface Target {
  readonly cls: string;
  readonly partition: number;
  readonly object: string;
}

/** Finds a class that this member serves. */
export type FindClass = (cls: string) => LedPartition["collection"] | undefined;

/** Classifies a pending call of a partition. */
export function standingOf(
  at: LedPartition,
  listed: ListedInvocation,
  call: Invocation,
  findClass: FindClass,
): Standing {
  const { collection, shard, invocations } = at;
  const { object } = call;
  if (call.fn === SEND_FUNCTION) return standingOfSend(listed, call, findClass);
  const target = { cls: collection.name, partition: shard.partition, object };
  const inTurn = { lane: `on ${nameOf(target)}`, target };
  if (call.durable === undefined) {
    const fn = collection.functions.find(call.fn);
    return { kind: "ordinary", ...(fn && needsObjectLock(fn) ? inTurn : WITHOUT_TURN) };
  }
  if (call.workflow === true) return { kind: "workflow", ...WITHOUT_TURN };
  const isHolder = holderOf(invocations.reader, object)?.id === listed.id;
  if (isHolder) return { kind: "resumed", ...WITHOUT_TURN };
  // This call has given way to the current holder. The calls in the object's lane wait for both.
  if (call.heldSince !== undefined) return { kind: "resumed", lane: undefined, target };
  return { kind: call.origin === "alarm" ? "timed" : "durable", ...inTurn };
}

const WITHOUT_TURN = { lane: undefined, target: undefined };

/** A send uses a different lane from the call that it stores, because it waits for that call. */
function standingOfSend(
  listed: ListedInvocation,
  call: Invocation,
  findClass: FindClass,
): Standing {
  const kind = isAlarm(listed.id, call) ? "alarm" : "ordinary";
  const request = decodeInvokeRequest(queuedRequestOf(call)?.request ?? new Uint8Array(0));
  const callee = request && { cls: request.cls, fn: request.fn };
  if (!request?.id) return { kind, callee, ...WITHOUT_TURN };
  const served = findClass(request.cls);
  const partition = served?.isHashed === true ? 0 : request.partition;
  const target = { cls: request.cls, partition, object: request.id };
  const fn = served?.functions.find(request.fn);
  const takesTurn = fn === undefined ? sendQueueOf(listed) !== undefined : needsObjectLock(fn);
  return takesTurn
    ? { kind, callee, lane: `${kind} to ${nameOf(target)}`, target }
    : { kind, callee, ...WITHOUT_TURN };
}

function nameOf({ cls, partition, object }: Target): string {
  return `${cls}/${partition}/${object}`;
}
