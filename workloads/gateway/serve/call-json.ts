// Decodes the answers of oaas.StoredCalls into the JSON of the REST routes.
import { fromBinary } from "@bufbuild/protobuf";

import type {
  StoredCall,
  StoredCallError,
  StoredCallReplay,
  StoredCallStep,
  StoredCallValue,
  StoredCallWait,
} from "#api/gen/oaas-calls_pb.ts";
import {
  CallChangedSchema,
  ListCallsResponseSchema,
  StoredCallSchema,
} from "#api/gen/oaas-calls_pb.ts";
import type {
  CallDetail,
  CallError,
  CallKind,
  CallPage,
  CallReplay,
  CallState,
  CallStep,
  CallSummary,
  CallValue,
  CallWait,
} from "#api/workload/oaas/calls/call-inspection.ts";

/** The latest time that RFC 3339 can express. An alarm may be set for a later one. */
const TIME_MS_MAX = Date.parse("9999-12-31T23:59:59.999Z");

/** Decodes an oaas.ListCallsResponse. Throws if the bytes are malformed. */
export function decodeCallPage(response: Uint8Array): CallPage {
  const { calls, nextCursor } = fromBinary(ListCallsResponseSchema, response);
  return { calls: calls.map(summaryOf), ...(nextCursor === "" ? {} : { next_cursor: nextCursor }) };
}

/** Decodes an oaas.StoredCall. Throws if the bytes are malformed. */
export function decodeCallDetail(response: Uint8Array): CallDetail {
  const call = fromBinary(StoredCallSchema, response);
  const value = call.argument && valueOf(call.argument);
  return {
    ...summaryOf(call),
    ...(value && (call.state === "finished" ? { result: value } : { argument: value })),
    steps: call.steps.map(stepOf),
    ...(call.decision === "" ? {} : { decision: call.decision }),
    ...(call.replay && { replay: replayOf(call.replay) }),
    ...(call.openSteps.length === 0 ? {} : { open_steps: call.openSteps.map(stepOf) }),
    ...(call.waits.length === 0 ? {} : { waits: call.waits.map(waitOf) }),
    ...(call.link === "" ? {} : { link: call.link }),
    ...(call.abridged ? { abridged: true } : {}),
    ...(call.holderId === "" ? {} : { held_by: { id: call.holderId, function: call.holderFnId } }),
  };
}

/** Decodes an oaas.CallChanged; undefined if it says nothing. Throws if the bytes are malformed. */
export function decodeCallChange(response: Uint8Array): { accepts_code: true } | undefined {
  return fromBinary(CallChangedSchema, response).acceptsCode ? { accepts_code: true } : undefined;
}

function replayOf({ request, headers }: StoredCallReplay): CallReplay {
  return { request: Buffer.from(request).toString("base64"), headers };
}

function stepOf(step: StoredCallStep): CallStep {
  const { name, failed, skipped, startedAtMs, endedAtMs, result } = step;
  return {
    name,
    ...(failed ? { failed } : {}),
    ...(skipped ? { skipped } : {}),
    ...(startedAtMs === 0n ? {} : { started_at: timeOf(startedAtMs) }),
    ...(endedAtMs === 0n ? {} : { ended_at: timeOf(endedAtMs) }),
    ...(result === undefined ? {} : { result: valueOf(result) }),
  };
}

function summaryOf(call: StoredCall): CallSummary {
  const { objectId, targetClsId, targetObjectId, name, acceptedAtMs, dueAtMs, lastError } = call;
  const target = {
    class: targetClsId,
    ...(targetObjectId === "" ? {} : { object: targetObjectId }),
  };
  return {
    id: call.id,
    kind: call.kind as CallKind,
    state: call.state as CallState,
    partition: call.partition,
    ...(objectId === "" ? {} : { object: objectId }),
    function: call.fnId,
    ...(targetClsId === "" ? {} : { target }),
    ...(name === "" ? {} : { name }),
    attempts: call.attempts,
    ...(acceptedAtMs === 0n ? {} : { accepted_at: timeOf(acceptedAtMs) }),
    ...(dueAtMs === 0n ? {} : { due_at: timeOf(dueAtMs) }),
    ...(call.endedAtMs === 0n ? {} : { ended_at: timeOf(call.endedAtMs) }),
    ...(call.holds ? { holds: true } : {}),
    ...(call.wait === undefined ? {} : { wait: waitOf(call.wait) }),
    ...(lastError === undefined ? {} : { last_error: errorOf(lastError) }),
  };
}

function waitOf({ kind, name, sinceMs, untilMs, child }: StoredCallWait): CallWait {
  return {
    kind: kind as CallWait["kind"],
    name,
    since: timeOf(sinceMs),
    ...(untilMs === 0n ? {} : { deadline: timeOf(untilMs) }),
    ...(child && { child: { class: child.clsId, object: child.objectId, link: child.link } }),
  };
}

function errorOf({ code, message, atMs, step }: StoredCallError): CallError {
  return {
    code,
    ...(message === "" ? {} : { message }),
    ...(atMs === 0n ? {} : { at: timeOf(atMs) }),
    ...(step === undefined ? {} : { step: stepOf(step) }),
  };
}

function valueOf({ start, bytes }: StoredCallValue): CallValue {
  const truncated = start.length < bytes;
  // In streaming mode, the decoder drops a character that the truncation has split.
  return { text: new TextDecoder().decode(start, { stream: truncated }), bytes, truncated };
}

function timeOf(atMs: bigint): string {
  return new Date(Math.min(Number(atMs), TIME_MS_MAX)).toISOString();
}
