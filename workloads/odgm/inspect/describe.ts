// Converts a record and the leader's knowledge of its attempts to an oaas.StoredCall.
import { create, fromBinary } from "@bufbuild/protobuf";

import { cutUtf8 } from "#api/base/index.ts";
import { StoredCallSchema, type StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { parseAttemptReport, type OpenStep } from "#api/workload/oaas/calls/attempts.ts";
import type { CallKind, CallState } from "#api/workload/oaas/calls/call-inspection.ts";
import { ALARM_NAME_PREFIX } from "#api/workload/oaas/calls/write-limits.ts";
import type { StoredEvent } from "#workloads/core/grid/events/index.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import {
  holderOf,
  isAlarm,
  keyOfId,
  laterId,
  parseLetterId,
  readSteps,
  SEND_FUNCTION,
} from "#workloads/core/grid/invocations/index.ts";

import { lastFailureOf } from "../base/last-failure.ts";
import { failureText } from "../invoke/durable/dead-call.ts";
import { isSuccessReason } from "../invoke/durable/letter-rules.ts";
import { attemptsOf, pendingAttemptsOf } from "../invoke/durable/shown-attempts.ts";
import { storedRequestOf } from "../invoke/durable/stored-request.ts";
import { restoredOf } from "../shards/restored.ts";
import type { KeptStep, ReportedFailure } from "./describe-steps.ts";
import { errorOf, stepsOf, timedStep, valueOf } from "./describe-steps.ts";
import { waitOf, waitsOf } from "./describe-waits.ts";
import { callIdOf, isCallSummary, linkOf, objectOf, type Listed } from "../invoke/call-ids.ts";
import { overflowErrorOf } from "./overflow.ts";
import type { LedPartition } from "./partition.ts";

/**
 * The maximum number of bytes that are shown of an argument or result, and of an error's message in
 * a listing.
 */
const ARGUMENT_BYTES_MAX = 16_384;
const LISTED_MESSAGE_BYTES_MAX = 1_024;

/** The kind and target of a call. */
interface Subject {
  readonly kind: CallKind;
  readonly fnId: string;
  readonly targetClsId?: string;
  readonly targetObjectId?: string;
  readonly name?: string;
  readonly acceptedAtMs?: bigint;
}

/** The progress of a call. */
interface Progress {
  readonly state: CallState;
  readonly attempts: number;
  readonly dueAtMs?: number;
  readonly failure: ReportedFailure | undefined;
}

/** A call without its argument and steps. */
export function summaryOf(at: LedPartition, found: Listed): StoredCall {
  const call = headOf(at, found);
  const { lastError: error } = call;
  if (error !== undefined) error.message = cutUtf8(error.message, LISTED_MESSAGE_BYTES_MAX);
  return call;
}

/** Returns the full description of a stored call. */
export function detailOf(at: LedPartition, found: Listed): StoredCall {
  const { argument, steps } = contentOf(at, found);
  const call = headOf(at, found);
  if (argument !== undefined) call.argument = valueOf(argument, ARGUMENT_BYTES_MAX);
  call.steps = stepsOf(steps);
  call.openSteps = openStepsOf(at, found).map((step) => timedStep(step.name, step, false));
  const stored = found.kind === "letter" ? found.dead : found;
  if ("call" in stored && call.kind === "durable" && found.kind !== "finished") {
    call.link = linkOf(call.partition, [keyOfId(stored.id)]);
    call.waits = waitsOf(steps, {
      cls: at.collection.name,
      namespace: restoredOf(at.shard).keyNamespace || (at.host.callers?.namespace ?? ""),
    });
    call.abridged = found.kind === "letter" && !found.dead.isWhole;
  }
  // A send is stored with its sender, and does not wait for that object.
  if (found.kind !== "pending" || call.kind === "send") return call;
  const holder = holderOf(at.invocations.reader, call.objectId);
  if (holder === undefined || holder.id === found.id) return call;
  call.holderId = callIdOf({ kind: "pending", ...holder }, call.partition);
  call.holderFnId = holder.call.fn;
  return call;
}

/** The open steps. Those of the last attempt count until the running one reports its own. */
function openStepsOf(at: LedPartition, found: Listed): readonly OpenStep[] {
  if (found.kind !== "pending" && found.kind !== "letter") return [];
  const { durable, object, lastError } = found.kind === "letter" ? found.dead.call : found.call;
  if (durable === undefined) return [];
  if (found.kind === "letter" && isSuccessReason(found.dead.why)) return [];
  const running = at.host.durable.findAttempt({ ...at, id: found.id }, object);
  return running?.open ?? parseAttemptReport(lastError?.report)?.open ?? [];
}

function headOf(at: LedPartition, found: Listed): StoredCall {
  const { partition } = at.shard;
  const { state, attempts, dueAtMs = 0, failure } = progressOf(at, found);
  const subject =
    "stored" in found
      ? eventSubject(found.stored)
      : callSubject(found.kind === "letter" ? found.dead : found);
  return create(StoredCallSchema, {
    ...subject,
    id: callIdOf(found, partition),
    partition,
    objectId: objectOf(found),
    state,
    attempts,
    dueAtMs: BigInt(state === "running" ? 0 : dueAtMs),
    endedAtMs: BigInt(found.kind === "finished" ? (found.call.endedAtMs ?? 0) : 0),
    holds: found.kind === "pending" && found.call.heldSince !== undefined,
    ...(failure === undefined ? {} : { lastError: errorOf(failure) }),
    wait: waitOf(at.invocations.reader, found),
  });
}

function callSubject({ id, call }: { readonly id: string; readonly call: Invocation }): Subject {
  const { fn, durable, atMs, object } = call;
  if (fn !== SEND_FUNCTION) {
    const acceptedAtMs = BigInt(durable?.acceptedAtMs ?? atMs);
    const isDurable = durable !== undefined || call.endedAtMs !== undefined;
    return { kind: isDurable ? "durable" : "queued", fnId: fn, acceptedAtMs };
  }
  const { clsId, objectId = "", fnId } = storedRequestOf(call);
  return isAlarm(id, call)
    ? { kind: "alarm", fnId, name: id.slice(laterId(object, ALARM_NAME_PREFIX).length) }
    : { kind: "send", fnId, targetClsId: clsId, targetObjectId: objectId };
}

function eventSubject(stored: StoredEvent): Subject {
  const { kind, target, context, atMs } = stored.event;
  if (isCallSummary(stored)) return { kind: "durable", fnId: target.fn };
  return {
    kind: kind === "Timer" ? "timer" : "trigger",
    fnId: target.fn,
    targetClsId: target.cls,
    targetObjectId: target.object ?? "",
    name: context["timer"] ?? "",
    acceptedAtMs: BigInt(atMs),
  };
}

function progressOf(
  { host, collection, shard, dispatcher }: LedPartition,
  found: Listed,
): Progress {
  switch (found.kind) {
    case "pending": {
      const { atMs, fn, lastError } = found.call;
      const attempt = attemptsOf(found.call);
      const why = overflowErrorOf(found.call);
      if (why !== undefined)
        return { state: "dead", attempts: attempt, failure: { why, atMs: lastError?.atMs ?? 0 } };
      const run = { collection, shard, id: found.id };
      // A run that waits for the object's lock has not begun its attempt.
      const isRunning =
        found.call.state === "running" && host.durable.runningFingerprint(run) !== undefined;
      // An alarm that is not due can have the `start` of the one that it has replaced.
      const isEarly = fn === SEND_FUNCTION && !isRunning && atMs > host.time.clock.nowMs();
      const attempts = isEarly ? 0 : pendingAttemptsOf(found.call, isRunning);
      const pauseMs = host.queue.pauseMsOf(run);
      const dueAtMs = Math.max(atMs, pauseMs > 0 ? host.time.clock.nowMs() + pauseMs : 0);
      const noted = attempts > (isRunning ? 1 : 0) ? host.failures.lastOf(run) : undefined;
      const failure = lastError ?? noted;
      const state = stateOf(isRunning, found.call.workflow === true && failure ? 1 : attempts);
      return { state, attempts, dueAtMs, failure };
    }
    case "finished": {
      const { endedAtMs = 0 } = found.call;
      const attempts = attemptsOf(found.call, true);
      const { why } = outcomeOf(found.call);
      const failure = why === undefined ? undefined : finalFailure(found.call, why, endedAtMs);
      return { state: "finished", attempts, failure };
    }
    case "letter": {
      const failure = finalFailure(
        found.dead.call,
        found.dead.why,
        parseLetterId(found.id).diedAtMs,
      );
      return { state: "dead", attempts: attemptsOf(found.dead.call, true), failure };
    }
    case "event": {
      const {
        tries = 0,
        isInFlight = false,
        dueAtMs = 0,
        failure,
      } = dispatcher.deliveryOf(found.stored) ?? {};
      return { state: stateOf(isInFlight, tries), attempts: tries, dueAtMs, failure };
    }
    case "dead-event": {
      const { why, event } = found.stored;
      return {
        state: "dead",
        attempts: Number(event.context["attempts"] ?? 0),
        failure: lastFailureOf(why, 0),
      };
    }
  }
}

function stateOf(isRunning: boolean, attempts: number): CallState {
  if (isRunning) return "running";
  return attempts > 0 ? "failing" : "waiting";
}

interface Content {
  readonly argument?: Uint8Array | undefined;
  readonly steps: readonly KeptStep[];
}

function contentOf({ invocations }: LedPartition, found: Listed): Content {
  if (found.kind === "pending") {
    return {
      argument: storedRequestOf(found.call).payload,
      steps: readSteps(invocations.reader, found.id),
    };
  }
  if (found.kind === "finished") return { argument: outcomeOf(found.call).payload, steps: [] };
  if (found.kind === "letter") {
    const { call, steps, isWhole } = found.dead;
    if (isWhole) return { argument: storedRequestOf(call).payload, steps };
    return { steps: steps.map(({ name }) => ({ name })) };
  }
  const { payload, context } = found.stored.event;
  const { steps = "", payload_base64: quoted } = context;
  return {
    argument: quoted === undefined ? payload : Buffer.from(quoted, "base64"),
    steps: steps === "" ? [] : steps.split("\n").map((name) => ({ name })),
  };
}

/** The result of a finished call: its payload, or its error as "CODE: message". */
function outcomeOf({ result }: Invocation): {
  readonly payload?: Uint8Array;
  readonly why?: string;
} {
  if (result?.kind === "failed") return { why: `${result.reason}: ${result.message}` };
  if (result?.kind !== "answered") return {};
  const { status, payload = new Uint8Array(0) } = fromBinary(
    InvocationResponseSchema,
    result.response,
  );
  return status === ResponseStatus.OKAY ? { payload } : { why: failureText(result.response) };
}

/** The error that has ended a call. The stored report is used only if it belongs to that error. */
function finalFailure({ lastError }: Invocation, why: string, atMs: number): ReportedFailure {
  const isSame =
    lastError !== undefined && (why.startsWith(lastError.why) || lastError.why.startsWith(why));
  return { ...lastFailureOf(why, atMs), report: isSame ? lastError.report : undefined };
}
