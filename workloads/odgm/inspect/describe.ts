// Turns a record, and what the leader knows of its attempts, into an oaas.StoredCall.
import { create } from "@bufbuild/protobuf";

import type { StoredCall, StoredCallValue } from "#api/gen/oaas-calls_pb.ts";
import {
  StoredCallSchema,
  StoredCallStepSchema,
  StoredCallValueSchema,
} from "#api/gen/oaas-calls_pb.ts";
import type { CallKind, CallState } from "#api/workload/call-inspection.ts";
import { readableStepResult } from "#api/workload/durable.ts";
import { ALARM_NAME_PREFIX } from "#api/workload/write-limits.ts";
import type { StoredEvent } from "#workloads/core/grid/events/index.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import {
  isAlarm,
  laterId,
  parseLetterId,
  readSteps,
  SEND_FUNCTION,
} from "#workloads/core/grid/invocations/index.ts";

import type { LastFailure } from "../base/last-failure.ts";
import { lastFailureOf } from "../base/last-failure.ts";
import { storedRequestOf } from "../invoke/durable/stored-request.ts";
import type { Found } from "./found.ts";
import { callIdOf, isCallSummary, objectOf } from "./found.ts";
import type { LedPartition } from "./partition.ts";

/** Bytes that are shown of an argument, and of the result of each step. */
const ARGUMENT_BYTES_MAX = 16_384;
const RESULT_BYTES_MAX = 1_024;

/** What is called. */
interface Subject {
  readonly kind: CallKind;
  readonly fnId: string;
  readonly targetClsId?: string;
  readonly targetObjectId?: string;
  readonly name?: string;
  readonly acceptedAtMs?: bigint;
}

/** How far it has come. */
interface Progress {
  readonly state: CallState;
  readonly attempts: number;
  readonly dueAtMs?: number;
  readonly failure: LastFailure | undefined;
}

/** A call without its argument and steps. */
export function summaryOf(at: LedPartition, found: Found): StoredCall {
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
    ...(failure === undefined ? {} : { lastError: errorOf(failure) }),
  });
}

/** A call in full. */
export function detailOf(at: LedPartition, found: Found): StoredCall {
  const { argument, steps } = contentOf(at, found);
  const call = summaryOf(at, found);
  if (argument !== undefined) call.argument = valueOf(argument, ARGUMENT_BYTES_MAX);
  call.steps = steps.map(({ name, result }) =>
    create(
      StoredCallStepSchema,
      result ? { name, result: valueOf(readableStepResult(result), RESULT_BYTES_MAX) } : { name },
    ),
  );
  return call;
}

/** Splits "CODE: message". A text without a code is a refusal of the member itself. */
export function errorOf({ why, atMs }: LastFailure) {
  const [head = "", code = "INVALID_REQUEST"] = /^([A-Z0-9_]{1,64}): /.exec(why) ?? [];
  return { code, message: why.slice(head.length), atMs: BigInt(atMs) };
}

function callSubject({ id, call }: { readonly id: string; readonly call: Invocation }): Subject {
  const { fn, durable, atMs, object } = call;
  if (fn !== SEND_FUNCTION) {
    const acceptedAtMs = BigInt(durable?.acceptedAtMs ?? atMs);
    return { kind: durable ? "durable" : "queued", fnId: fn, acceptedAtMs };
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

function progressOf({ host, collection, shard, dispatcher }: LedPartition, found: Found): Progress {
  switch (found.kind) {
    case "pending": {
      const { attempt, atMs, fn } = found.call;
      const run = { collection, shard, id: found.id };
      // A run that waits for the object's lock has not begun its attempt.
      const isRunning =
        found.call.state === "running" && host.durable.runningFingerprint(run) !== undefined;
      // An alarm that is not due can have the `start` of the one that it has replaced.
      const isEarly = fn === SEND_FUNCTION && !isRunning && atMs > host.time.clock.nowMs();
      const attempts = isEarly ? 0 : attempt;
      const pauseMs = host.queue.pauseMsOf(run);
      const dueAtMs = Math.max(atMs, pauseMs > 0 ? host.time.clock.nowMs() + pauseMs : 0);
      const failure = attempts > (isRunning ? 1 : 0) ? host.failures.lastOf(run) : undefined;
      return { state: stateOf(isRunning, attempts), attempts, dueAtMs, failure };
    }
    case "letter": {
      const failure = lastFailureOf(found.dead.why, parseLetterId(found.id).diedAtMs);
      return { state: "dead", attempts: found.dead.call.attempt, failure };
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
  readonly steps: readonly { readonly name: string; readonly result?: Uint8Array }[];
}

function contentOf({ invocations }: LedPartition, found: Found): Content {
  if (found.kind === "pending") {
    return {
      argument: storedRequestOf(found.call).payload,
      steps: readSteps(invocations.reader, found.id),
    };
  }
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

function valueOf(value: Uint8Array, bytesMax: number): StoredCallValue {
  return create(StoredCallValueSchema, {
    start: value.subarray(0, bytesMax),
    bytes: value.byteLength,
  });
}
