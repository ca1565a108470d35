// Carries notices between the leaders of a parent workflow and its child.
//
// Most children end while their parent's request is still open, and need no notice. So a child's
// leader subscribes the parent only before it answers that the call goes on. The notice is a send,
// which is stored and retried like any other, and is delivered as a question to the other leader.
import { randomUUID } from "node:crypto";

import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { STEP_NAME_BYTES_MAX } from "#api/workload/oaas/calls/durable.ts";
import { countOf, parseFields, textOf } from "#api/workload/oaas/calls/json-fields.ts";
import { endMarkOf, INTERRUPTION_MARK, NOTICE_FUNCTION } from "#api/workload/oaas/calls/marks.ts";
import { OWNER_HEADER, parseOwner } from "#api/workload/oaas/calls/owners.ts";
import { demandOf } from "#workloads/core/grid/call-metadata/index.ts";
import type { Invocation, InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import { findByKey, findPendingCall, keyOfId } from "#workloads/core/grid/invocations/index.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";
import { isNested } from "#workloads/core/grid/turns/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import { outcomeOf, refuse, toFailure } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { stampOf } from "../sends/call-origin.ts";
import type { AskedLeader, Leaders } from "../turns/leaders.ts";
import type { CancelledCall } from "./cancel.ts";
import { findStored, propose, type DurableCall } from "./durable-call.ts";
import type { Stages } from "./stages.ts";

/** Resolves to whether a stored call will announce its end to the workflow that makes `call`. */
export async function subscribeCaller(call: DurableCall): Promise<boolean> {
  const { id, headers } = call;
  const stored = findStored(call);
  const [caller, parent] = [headers[OWNER_HEADER], stored?.owner].map(parseOwner);
  if (stored?.seed === undefined || parent?.kind !== "durable" || isNested(headers)) return false;
  if (caller?.id !== parent.id || caller.stamp !== parent.stamp) return false;
  if (stored.send !== undefined) return true;
  const { owner } = stored;
  const request = encoded(ObjectInvocationRequestSchema, {
    clsId: parent.cls,
    partitionId: parent.partition,
    objectId: parent.object,
    fnId: NOTICE_FUNCTION,
    payload: Buffer.from(JSON.stringify({ key: keyOfId(id), owner })),
  });
  const send = { name: `send ${randomUUID()}`, afterMs: 0, request };
  const command = { kind: "subscribe" as const, id, owner, send };
  const outcome = await outcomeOf<InvocationOutcome>((done) => propose(call, { command }, done));
  return outcome.kind === "done";
}

/** Why a pending call cannot be interrupted; undefined if it can. */
export function refusalOfInterruption({ workflow, seed }: Invocation): GrpcFailure | undefined {
  if (workflow === true && seed !== undefined) return undefined;
  const what = workflow === true ? "was accepted before call format 3" : "is no workflow";
  return refuse("NOT_INTERRUPTIBLE", `the call ${what}, and cannot be interrupted: cancel it`);
}

/** Stores a notice, and tells the running attempt. The workflow must be of call format 3. */
export async function notify(
  stages: Stages,
  { collection, invocations, id, call: { object, durable } }: CancelledCall,
  name: string,
  atMs = memberClock.nowMs(),
): Promise<InvocationOutcome> {
  const acceptedAtMs = durable?.acceptedAtMs ?? 0;
  const command = { kind: "notice" as const, id, acceptedAtMs, name, atMs };
  const outcome = await outcomeOf<InvocationOutcome>((done) =>
    propose({ invocations, object, id }, { command }, done),
  );
  for (const poll of stages.findAttempt(collection.name, object, id)?.polls ?? []) poll();
  return outcome;
}

/** Takes the notices of other leaders. Only a strong read may show that a parent is gone. */
export function serveNotices(leaders: Pick<Leaders, "serve">, stages: Stages): void {
  const answer = (asked: AskedLeader, respond: Responder): void => {
    const wish = { ...demandOf("Strong", undefined), waitMs: asked.timeoutMs };
    asked.shard.whenReadable(wish, (failure, holds) => {
      if (failure !== undefined) return respond.fail(failure);
      take(stages, asked).then(
        (isTaken) =>
          !isTaken && holds?.() === false ? answer(asked, respond) : respond.ok([EMPTY_RESPONSE]),
        (cause: unknown) => respond.fail(toFailure(cause)),
      );
    });
  };
  leaders.serve("notice", answer);
}

/**
 * The body is JSON with the child's `key`. The notice of its end also has its `owner` and `atMs`,
 * and an interruption has the owner of the send as `sender`.
 */
async function take(stages: Stages, { collection, shard, object, body }: AskedLeader) {
  const elsewhere = collection.refusalAt(shard, object);
  if (elsewhere !== undefined) throw elsewhere;
  const invocations = shard.standing.kind === "ready" ? shard.invocations : undefined;
  if (invocations === undefined) throw refuse("SHARD_NOT_READY", "the workflow cannot be read yet");
  const fields = parseFields(Buffer.from(body).toString()) ?? {};
  const key = textOf(fields["key"]) ?? "";
  if (key === "" || Buffer.byteLength(key) > STEP_NAME_BYTES_MAX) {
    throw refuse("INVALID_REQUEST", `a notice has a key of 1 to ${STEP_NAME_BYTES_MAX} bytes`);
  }
  const { reader } = invocations;
  const parent = parseOwner(textOf(fields["owner"]));
  const id = (parent ?? findByKey(reader, { object, key }, memberClock.nowMs()))?.id ?? "";
  const call = findPendingCall(reader, id);
  if (call?.object !== object || refusalOfInterruption(call) !== undefined) return false;
  const at = { collection, shard, invocations, id, call };
  if (parent === undefined) {
    if (!isChildOf(call, textOf(fields["sender"]))) return false;
    await notify(stages, at, INTERRUPTION_MARK);
  } else {
    if (parent.stamp !== stampOf(call)) return false;
    await notify(stages, at, endMarkOf(key), countOf(fields["atMs"]));
  }
  return true;
}

/** Whether a workflow of the sender's object waits for this call. */
function isChildOf({ owner, send }: Invocation, sender: string | undefined): boolean {
  const [parent, from] = [owner, sender].map(parseOwner);
  return send !== undefined && parent?.cls === from?.cls && parent?.object === from?.object;
}
