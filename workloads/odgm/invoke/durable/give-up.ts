// Ends a stored call that has failed for good, and keeps it as a dead letter.
import { hash, randomUUID } from "node:crypto";

import type { MessageInitShape } from "@bufbuild/protobuf";
import { create, toBinary } from "@bufbuild/protobuf";

import type { Logger } from "#api/base/index.ts";
import { joined } from "#api/base/index.ts";
import { ObjectInvocationRequestSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { ALARM_OPTION } from "#api/workload/write-limits.ts";
import { isEventPayload } from "#workloads/core/grid/events/index.ts";
import type {
  Invocation,
  InvocationCommand,
  InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import {
  findPendingCall,
  isFinalStatus,
  letterCommand,
  readSteps,
  SEND_FUNCTION,
} from "#workloads/core/grid/invocations/index.ts";
import { isDamage } from "#workloads/core/grid/store/index.ts";
import { responseStatus } from "#workloads/core/net/rest/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import { toFailure } from "../../base/errors.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { InvocationProposal, ShardInvocations } from "../../shards/invocations.ts";
import type { Shard } from "../../shards/shard.ts";
import type { CallingHost } from "../function-call.ts";
import { KEY_OPTION } from "../inner/send.ts";
import { deadCallCommand, failureText, LOGGED_MAX } from "./dead-call.ts";
import type { FailedAttempts } from "./failed-attempts.ts";
import { SENT_MS } from "./result-ttl.ts";
import { storedRequestOf } from "./stored-request.ts";

/** A letter that a full log has refused is proposed again for this long. */
const LETTER_RETRY = { pauseMs: 500, triesMax: 60 };

interface GivingUpHost extends Pick<CallingHost, "events"> {
  readonly log: Logger;
  readonly failures: FailedAttempts;
}

interface DyingCall {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly invocations: ShardInvocations;
  readonly id: string;
  readonly request: Uint8Array;
  readonly headers: Readonly<Record<string, string>>;
}

interface LastAttempt extends Omit<InvocationProposal, "place"> {
  readonly command: Extract<InvocationCommand, { kind: "end" }>;
  readonly failure: Uint8Array | GrpcFailure;
}

/**
 * Whether this result of a queued call makes it a dead letter. A client can read an application
 * error, but the result of a send or an alarm has no reader.
 */
export function isGivenUp(fn: string, result: Uint8Array | GrpcFailure): boolean {
  if (result instanceof GrpcFailure) return result.code !== "RESULT_NOT_KEPT";
  const status = responseStatus(result);
  return fn === SEND_FUNCTION ? status !== ResponseStatus.OKAY : !isFinalStatus(status);
}

/**
 * Whether the final response of a durable call also makes it a dead letter: an error that has no
 * reader, or the refusal of an argument with which earlier code has already run steps.
 */
export function needsLetter({ invocations, id }: DyingCall, response: Uint8Array): boolean {
  const status = responseStatus(response);
  if (status === ResponseStatus.OKAY) return false;
  try {
    const call = findPendingCall(invocations.reader, id);
    if (call === undefined) return false;
    const { payload, options } = storedRequestOf(call);
    // The key does not identify an event, because the gateway hashes that of another package.
    // A client may send such a payload too, but the gateway drops its depth if the class has rules.
    if ((call.durable?.depth ?? 0) > 0 && isEventPayload(payload)) return true;
    // The time to live is the only mark that a send leaves in the record of its target.
    if (call.ttlMs >= SENT_MS || ALARM_OPTION in options) return true;
    return (
      status === ResponseStatus.INVALID_REQUEST && readSteps(invocations.reader, id).length > 0
    );
  } catch (cause: unknown) {
    // `giveUp` reads the same records, and reports the damage.
    if (isDamage(cause)) return true;
    throw cause;
  }
}

/**
 * Proposes the letter and then the end of the call, in one turn, so that they normally share a
 * commit. If the end does not apply, the letter is deleted. `done` gets the outcome of the end.
 */
export function giveUp(
  { log, events, failures }: GivingUpHost,
  call: DyingCall,
  last: LastAttempt,
  done: (outcome: InvocationOutcome | GrpcFailure) => void,
): void {
  const { collection, shard, invocations, id } = call;
  const plan = planLetter(call, last);
  if (plan === undefined || plan instanceof GrpcFailure) {
    done(plan ?? { kind: "superseded" });
    return;
  }
  const { letter, summary, why, at } = plan;
  const { command, effects, outbox = [] } = last;
  const place = at.object === "" ? id : at.object;
  const fields = {
    ...at,
    ...traceFields(call.headers["traceparent"]),
    why: why.slice(0, LOGGED_MAX),
  };
  const logRefusal =
    (text: string) =>
    (outcome: InvocationOutcome | GrpcFailure): void => {
      if (outcome instanceof GrpcFailure) log.warn(text, { ...fields, reason: outcome.code });
    };
  const logLoss = logRefusal("a dead letter may not be stored");
  // A nearly full Raft log can refuse the letter and accept the smaller end.
  let isLetterRefused = false;
  invocations.run({ command: letter, place }, (outcome) => {
    isLetterRefused = isOverloaded(outcome);
    if (!isLetterRefused) logLoss(outcome);
  });
  invocations.run({ command, place, effects, outbox: [...outbox, ...summary] }, (outcome) => {
    const end = outcome instanceof GrpcFailure ? outcome.code : outcome.kind;
    if (end === "done") {
      if (isLetterRefused) proposeWithRetries(invocations, { command: letter, place }, logLoss);
      log.error("a call was given up and stored as a dead letter", fields);
      failures.note(call, why);
      events.deadCallStored(collection.name, shard, summary.length > 0);
    } else if (end !== "OUTCOME_UNKNOWN") {
      const drop = { kind: "drop" as const, id: letter.id, attempt: 1 };
      invocations.run({ command: drop, place }, logRefusal("a needless dead letter may remain"));
    }
    done(outcome);
  });
}

function proposeWithRetries(
  invocations: ShardInvocations,
  proposal: InvocationProposal,
  done: (outcome: InvocationOutcome | GrpcFailure) => void,
): void {
  const propose = (tries: number): void => {
    invocations.run(proposal, (outcome) => {
      if (!isOverloaded(outcome) || tries === LETTER_RETRY.triesMax) done(outcome);
      else setTimeout(() => propose(tries + 1), LETTER_RETRY.pauseMs).unref();
    });
  };
  propose(1);
}

function isOverloaded(outcome: InvocationOutcome | GrpcFailure): boolean {
  return outcome instanceof GrpcFailure && outcome.code === "OVERLOADED";
}

/** Undefined if the call was cancelled or replaced; a failure if its records are damaged. */
function planLetter(
  { collection, shard, invocations, id, request }: DyingCall,
  { command, failure }: LastAttempt,
) {
  try {
    const stored = findPendingCall(invocations.reader, id);
    if (stored?.attempt !== command.attempt) return undefined;
    const { object, attempt, durable } = stored;
    const { clsId, objectId = "", fnId } = storedRequestOf(stored);
    const nowMs = systemClock.nowMs();
    const why = failureText(failure);
    const steps = readSteps(invocations.reader, id);
    const dead = { id, call: forRetry(stored, failure), steps, why };
    const letter = letterCommand(dead, encodeRequest({ clsId, objectId, fnId }), nowMs);
    const at = { cls: collection.name, partition: shard.partition, object, fn: fnId, id, attempt };
    const about = { ...at, request, why, steps: steps.map(({ name }) => name), letter: letter.id };
    const summary = durable ? [deadCallCommand({ ...durable, ...about }, nowMs)] : [];
    return { letter, summary, why, at };
  } catch (cause: unknown) {
    return toFailure(cause);
  }
}

/**
 * Gives a send a new idempotency key if its target has answered, because the target would replay
 * that error. Otherwise the key stays: an earlier attempt may have succeeded unnoticed. The new key
 * is derived from the old one, because a change of the leader can leave two letters of one send.
 */
function forRetry(call: Invocation, failure: Uint8Array | GrpcFailure): Invocation {
  const { fn, work } = call;
  const hasAnswered = !(failure instanceof GrpcFailure) || failure.code === "FUNCTION_STATUS";
  if (fn !== SEND_FUNCTION || work === undefined || !hasAnswered) return call;
  const used = storedRequestOf(call).options[KEY_OPTION] ?? randomUUID();
  // The last entry of a protobuf map wins, and the stored principal stays in front.
  const key = encodeRequest({ options: { [KEY_OPTION]: hash("sha256", used, "base64url") } });
  return { ...call, work: { ...work, request: joined([work.request, key]) } };
}

function encodeRequest(fields: MessageInitShape<typeof ObjectInvocationRequestSchema>): Uint8Array {
  return toBinary(ObjectInvocationRequestSchema, create(ObjectInvocationRequestSchema, fields));
}
