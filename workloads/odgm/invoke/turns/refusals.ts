// The failures of calls that leave the queue of an object without a turn.
import type { CycleVictim } from "#api/gen/oaas-leaders_pb.ts";
import { lockConflict, type GrpcFailure } from "#workloads/platform/index.ts";

import { deadlineExceeded, refuse } from "../../base/errors.ts";
import type { Holder, TurnPlace } from "./request.ts";

/** The maximum number of classes that the error message of a cycle names. */
const CLASSES_MAX = 8;

/** Refuses the victim of a cycle. */
export function cycleRefusal(
  object: string,
  victim: CycleVictim,
  hasEffects: boolean,
): GrpcFailure {
  const { release: turn, admit, classes } = victim;
  const waits = `"${object}" is in a call that waits for this one`;
  if (turn === "") return refuse("CALL_CYCLE", `${waits}: use send to call it back`);
  const last = classes.length > CLASSES_MAX ? "..." : classes[0];
  const text = `${waits} (${[...classes.slice(0, CLASSES_MAX), last].join(" -> ")})`;
  return lockConflict({ text, releases: [{ turn, admit }], hasEffects, isReported: false });
}

/** Refuses the younger call where probes cannot tell whether there is a cycle. */
export function waitDieRefusal(object: string): GrpcFailure {
  const text = `"${object}" is locked by an older call, and waiting for it could deadlock`;
  return refuse("LOCK_CONFLICT", text);
}

/** Refuses a call at its deadline. `running` is the function that has the turn. */
export function lateRefusal(
  { collection, object = "" }: TurnPlace,
  holder: Holder | undefined,
  running: string | undefined,
): GrpcFailure {
  const busy = running === undefined ? "other calls came first" : `"${running}" is running on it`;
  const command = `oaas calls list ${collection.name}/${object}`;
  const why =
    holder === undefined ? busy : `a durable call of "${holder.fn}" holds it; see ${command}`;
  return noTurnInTime(object, `: ${why}`);
}

/**
 * The failure of a call whose deadline has passed before it could run on the object. Gateways show
 * the message to every caller of that object, so `suffix` may name only the class and a function.
 */
export function noTurnInTime(object: string, suffix = ""): GrpcFailure {
  const text = `the call has waited for "${object}" until its deadline${suffix}`;
  const details = { awaitedObject: object };
  return deadlineExceeded(text, { details });
}

/** The reason why this shard does not run the object's calls any more; undefined if it does. */
export function placeRefusal({
  collection,
  shard,
  object = "",
}: TurnPlace): GrpcFailure | undefined {
  // A conversion to Raft replaces the shard while calls wait.
  if (collection.ownShards.includes(shard) && shard.lead.kind === "here") {
    return collection.refusalAt(shard, object);
  }
  return refuse("NO_LEADER", `the leader of "${object}" has changed while the call waited`);
}
