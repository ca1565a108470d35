// Ends a stored call that has failed permanently, and keeps it as a dead letter.
import { hash, randomUUID } from "node:crypto";

import { joined, type Logger } from "#api/base/index.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import {
  findPendingCall,
  keyOfId,
  letterCommand,
  letterIdOf,
  readSteps,
  SEND_FUNCTION,
  type Invocation,
  type InvocationCommand,
  type InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import { toFailure } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { InvocationProposal, ShardInvocations } from "../../shards/invocations.ts";
import type { Shard } from "../../shards/shard.ts";
import { callIdOf, foundLetter } from "../call-ids.ts";
import type { CallingHost } from "../function-call.ts";
import { KEY_OPTION } from "../inner/send.ts";
import { deadCallCommand, failureText, LOGGED_MAX } from "./dead-call.ts";
import type { FailedAttempts } from "./failed-attempts.ts";
import { isSuccessReason } from "./letter-rules.ts";
import { attemptsOf } from "./shown-attempts.ts";
import { storedRequestOf } from "./stored-request.ts";

/** The retry policy for a dead letter that a full log has refused. */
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
  readonly headers: Readonly<Record<string, string>>;
}

interface LastAttempt extends Omit<InvocationProposal, "place"> {
  readonly command: Extract<InvocationCommand, { kind: "end" | "cancel" | "hasten" }>;
  readonly failure: Uint8Array | GrpcFailure;
  /** The dead letter's last error, if `failure` does not describe it completely. */
  readonly why?: string | undefined;
  /** The steps that the dead letter omits, so that a retry runs them again. */
  readonly forget?: readonly string[] | undefined;
}

type Done = (outcome: InvocationOutcome | GrpcFailure) => void;

/** Ends the call and stores its dead letter in one command. `done` gets the outcome. */
export function giveUp(
  { log, events, failures }: GivingUpHost,
  call: DyingCall,
  last: LastAttempt,
  done: Done,
): void {
  const { collection, shard, invocations, id } = call;
  const plan = planLetter(call, last);
  if (plan === undefined || plan instanceof GrpcFailure) {
    done(plan ?? { kind: "superseded" });
    return;
  }
  const { letter, dead, summary, at } = plan;
  const { command, effects, outbox = [] } = last;
  const end = {
    command,
    place: at.object === "" ? id : at.object,
    effects,
    outbox: [...outbox, ...summary],
  };
  const fields = {
    ...at,
    ...traceFields(call.headers["traceparent"]),
    why: letter.why.slice(0, LOGGED_MAX),
  };
  const onEnded: Done = (outcome) => {
    if (!(outcome instanceof GrpcFailure) && outcome.kind === "done") {
      const shown = { ...fields, ...listedAs(call, letterIdOf(id, at.object, letter.diedAtMs)) };
      if (isSuccessReason(letter.why))
        log.warn("a call has stored its changes, and left a dead letter for skipped steps", shown);
      else log.error("a call was given up and stored as a dead letter", shown);
      failures.note(call, letter.why);
      events.deadCallStored(collection.name, shard, summary.length > 0);
    }
    done(outcome);
  };
  if (invocations.format.has("letters")) {
    invocations.run({ ...end, command: { ...command, letter } }, onEnded);
    return;
  }
  const warn =
    (text: string): Done =>
    (outcome) => {
      if (outcome instanceof GrpcFailure) log.warn(text, { ...fields, reason: outcome.code });
    };
  endBesideLetter(
    invocations,
    { end, letter: letterCommand(dead, letter.shortRequest, letter.diedAtMs), warn },
    onEnded,
  );
}

/** The id and the attempts with which a dead letter is listed; undefined if it is not stored. */
function listedAs({ shard, invocations }: DyingCall, letter: string) {
  const found = foundLetter(invocations.reader, letter, memberClock.nowMs());
  if (found?.kind !== "letter") return undefined;
  return { id: callIdOf(found, shard.partition), attempt: attemptsOf(found.dead.call, true) };
}

interface SeparateLetter {
  readonly end: InvocationProposal;
  readonly letter: ReturnType<typeof letterCommand>;
  readonly warn: (text: string) => Done;
}

/**
 * Call format 1 needs two commands. They are proposed in one turn, so they normally share a commit.
 * If the end does not apply, the letter is deleted.
 */
function endBesideLetter(
  invocations: ShardInvocations,
  { end, letter, warn }: SeparateLetter,
  done: Done,
): void {
  const { place } = end;
  const logLoss = warn("a dead letter may not be stored");
  // A nearly full Raft log can refuse the dead letter and still accept the smaller command that
  // ends the call.
  let isLetterRefused = false;
  invocations.run({ command: letter, place }, (outcome) => {
    isLetterRefused = isOverloaded(outcome);
    if (!isLetterRefused) logLoss(outcome);
  });
  invocations.run(end, (outcome) => {
    const kind = outcome instanceof GrpcFailure ? outcome.code : outcome.kind;
    if (kind === "done") {
      if (isLetterRefused) proposeWithRetries(invocations, { command: letter, place }, logLoss);
    } else if (kind !== "OUTCOME_UNKNOWN") {
      const drop = { kind: "drop" as const, id: letter.id, attempt: 1 };
      invocations.run({ command: drop, place }, warn("a needless dead letter may remain"));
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

/**
 * Plans the dead letter. Returns undefined if the call was cancelled or replaced, and a failure if
 * its records are damaged.
 */
function planLetter(
  { collection, shard, invocations, id }: DyingCall,
  { command, failure, why = failureText(failure), forget = [] }: LastAttempt,
) {
  try {
    const stored = findPendingCall(invocations.reader, id);
    if (stored?.attempt !== command.attempt) return undefined;
    const { object, attempt, durable } = stored;
    const { fnId, payload } = storedRequestOf(stored);
    const diedAtMs = memberClock.nowMs();
    const requestSuffix = keyForRetry(stored, failure);
    const shortRequest = shortRequestOf(stored);
    const letter = { why, diedAtMs, shortRequest, requestSuffix, forget };
    const steps = readSteps(invocations.reader, id).filter(({ name }) => !forget.includes(name));
    const dead = { id, call: withSuffix(stored, requestSuffix), steps, why };
    const at = {
      cls: collection.name,
      partition: shard.partition,
      object,
      fn: fnId,
      id: keyOfId(id),
      attempt,
    };
    const about = {
      ...at,
      payload,
      why,
      steps: steps.map(({ name }) => name),
      letter: letterIdOf(id, object, diedAtMs),
    };
    const summary = durable ? [deadCallCommand({ ...durable, ...about }, diedAtMs)] : [];
    return { letter, dead, summary, at };
  } catch (cause: unknown) {
    return toFailure(cause);
  }
}

/**
 * Gives a send a new idempotency key if its target has answered, because the target would replay
 * that error. Otherwise the key stays: an earlier attempt may have succeeded unnoticed.
 */
function keyForRetry(call: Invocation, failure: Uint8Array | GrpcFailure): Uint8Array | undefined {
  return call.fn === SEND_FUNCTION && isAnswer(failure) ? nextKeySuffix(call) : undefined;
}

/** Whether the failure is the target's own, which it has stored under the call's key. */
export function isAnswer(failure: Uint8Array | GrpcFailure): boolean {
  return !(failure instanceof GrpcFailure) || failure.code === "FUNCTION_STATUS";
}

/** The request of a dead letter that is too large to keep its argument. */
export function shortRequestOf(call: Invocation): Uint8Array {
  const { clsId, objectId = "", fnId } = storedRequestOf(call);
  return encoded(ObjectInvocationRequestSchema, { clsId, objectId, fnId });
}

/**
 * The suffix that gives the request of a send a new key. The key is derived from the old one,
 * because a change of the leader can leave two letters of one send.
 */
export function nextKeySuffix(call: Invocation): Uint8Array {
  const used = storedRequestOf(call).options[KEY_OPTION] ?? randomUUID();
  const options = { [KEY_OPTION]: hash("sha256", used, "base64url") };
  return encoded(ObjectInvocationRequestSchema, { options });
}

/**
 * Appending suffices, because the last entry of a protobuf map wins. The stored principal stays at
 * the front.
 */
function withSuffix(call: Invocation, suffix: Uint8Array | undefined): Invocation {
  const { work } = call;
  return work && suffix
    ? { ...call, work: { ...work, request: joined([work.request, suffix]) } }
    : call;
}
