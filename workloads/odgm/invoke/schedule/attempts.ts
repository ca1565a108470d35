// Makes one attempt of a stored call. A failed attempt is retried with backoff if the function was
// certainly not reached, or if calling it twice is safe. Otherwise, or when the attempts run out,
// the failure is the call's result. A durable call stores its next due time instead.
import { backoffMs, type Logger } from "#api/base/index.ts";
import { OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import type { Invocation, InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import {
  findPendingCall,
  isAlarm,
  keyOfId,
  SEND_FUNCTION,
  sendQueueOf,
} from "#workloads/core/grid/invocations/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse, toFailure } from "../../base/errors.ts";
import { areLettersFull } from "../durable/letter-room.ts";
import type { DamageGuard } from "../../storage/damage-guard.ts";
import { failureText } from "../durable/dead-call.ts";
import { runKey, type DurableInvocations } from "../durable/durable-invocations.ts";
import type { DurableMethods } from "../durable/durable-methods.ts";
import type { DurableCall } from "../durable/durable-call.ts";
import type { FailedAttempts } from "../durable/failed-attempts.ts";
import type { CallingHost } from "../function-call.ts";
import { sendOwner, type Sending } from "../sends/call-origin.ts";
import type { LedPartition } from "./due-call.ts";
import { POLL_MS, type AttemptEvents } from "./scheduler.ts";

/** After this many attempts without a result, an invocation fails with FUNCTION_UNAVAILABLE. */
const ATTEMPTS_MAX = 12;
/** The limit for a send or an alarm, whose sender cannot react: about a week of retries. */
const SEND_ATTEMPTS_MAX = 20_000;
const BACKOFF = { baseMs: 200, maxMs: 30_000 };
/** The backoff for calls that wait for room among the dead letters. There may be many of them. */
const FULL_BACKOFF = { baseMs: 5_000, maxMs: 300_000 };

/** Identifies a queued invocation by its collection, shard and id. */
export type QueuedAt = Pick<DurableCall, "collection" | "shard" | "id">;

/** The parts of the member that an attempt depends on. */
export interface AttemptHost extends Pick<CallingHost, "callers"> {
  readonly durable: DurableInvocations;
  readonly methods: DurableMethods;
  readonly failures: FailedAttempts;
  readonly log: Logger;
  /** Builds the call from the current class definition. Throws if the invocation must wait. */
  prepare(at: QueuedAt, invocation: Invocation): Omit<DurableCall, "invocations" | "shard" | "id">;
}

interface Attempt extends AttemptEvents {
  readonly at: LedPartition & QueuedAt;
  readonly stored: Invocation;
  readonly guard: DamageGuard;
}

/** Starts the attempt, or deletes the call if its slot has moved to another partition. */
export function attemptStored(host: AttemptHost, attempt: Attempt): void {
  if (attempt.stored.durable === undefined) attemptOrdinary(host, attempt);
  else attemptDurable(host, attempt);
}

function attemptDurable(host: AttemptHost, attempt: Attempt): void {
  const { at, stored, end } = attempt;
  const { id, shard, invocations } = at;
  const onEnd = (): void => end(isStillDue(attempt) ? POLL_MS : undefined);
  if (shard.slots?.markOf(stored.object).kind === "gone") {
    invocations.run({ command: { kind: "forget", id }, place: stored.object }, onEnd);
    return;
  }
  const call = { ...host.prepare(at, stored), ...at };
  if (!host.methods.start(call, { kind: "start", id, atMs: stored.atMs }, onEnd)) onEnd();
}

function attemptOrdinary(host: AttemptHost, attempt: Attempt): void {
  const { at, stored, end } = attempt;
  const { id, invocations } = at;
  const call = prepareOrdinary(host, attempt);
  const onEnd = (result: unknown): void => {
    if (!isStillDue(attempt)) end();
    else end(result instanceof GrpcFailure ? noteFailure(host, attempt, result) : BACKOFF.baseMs);
  };
  const adoption = call?.fn.durable === true ? adoptCommand(call, stored) : undefined;
  if (adoption !== undefined) {
    invocations.run({ command: adoption, place: stored.object }, onEnd);
    return;
  }
  const first = { kind: "start" as const, id, atMs: stored.atMs };
  if (call === undefined || !host.durable.start(call, first, onEnd)) end(POLL_MS);
}

/** Whether the attempt has neither ended the call nor given it another due time. */
function isStillDue({ at, stored, guard }: Attempt): boolean {
  return (
    guard.run(() => findPendingCall(at.invocations.reader, at.id)?.atMs === stored.atMs) ?? true
  );
}

/**
 * Returns the call for the attempt, or undefined if the invocation must wait. When the attempts
 * have run out, the call carries a `refusal`, which ends the invocation.
 */
function prepareOrdinary(host: AttemptHost, attempt: Attempt): DurableCall | undefined {
  const { at, stored } = attempt;
  try {
    const sending = stored.fn === SEND_FUNCTION ? sendingOf(host, attempt) : undefined;
    const prepared = host.prepare(at, stored);
    const headers = sending ? prepared.headers : asOwner(host, attempt, prepared.headers);
    const call = { ...prepared, ...at, headers, sending };
    const attemptsMax = sending || stored.origin === "send" ? SEND_ATTEMPTS_MAX : ATTEMPTS_MAX;
    if (chargedAttempts(stored) < attemptsMax) return call;
    const text = `invocation "${keyOfId(at.id)}" was not answered in ${attemptsMax} calls`;
    const last = host.failures.lastOf(at) ?? stored.lastError;
    const why = last === undefined ? text : `${text}; the last error was ${last.why}`;
    return { ...call, refusal: refuse("FUNCTION_UNAVAILABLE", why) };
  } catch (cause: unknown) {
    // The invocation of a disabled function stays queued until the function is enabled again.
    host.log.warn("an invocation waits", { id: at.id, reason: toFailure(cause).code });
    return undefined;
  }
}

/** Attempts that a crash has spared count only once the call has tried for as long as a send. */
function chargedAttempts({ attempt, lastError }: Invocation): number {
  return attempt < SEND_ATTEMPTS_MAX ? Math.min(attempt, lastError?.count ?? attempt) : attempt;
}

/** A queued call repeats its nested calls after an outage of any length, so it owns them. */
function asOwner(
  { callers }: AttemptHost,
  { at, stored }: Attempt,
  headers: DurableCall["headers"],
): DurableCall["headers"] {
  const { object } = stored;
  if (object === "" || !at.invocations.format.has("details")) return headers;
  return { ...headers, [OWNER_HEADER]: sendOwner({ ...at, object }, stored, callers?.namespace) };
}

function sendingOf({ callers }: AttemptHost, { at, stored, mayAwait }: Attempt): Sending {
  const { object, atMs, attempt: attempts } = stored;
  const send = sendQueueOf({ id: at.id, atMs }) === undefined ? "send" : "ordered";
  const owner = sendOwner({ ...at, object }, stored, callers?.namespace);
  return { delivery: isAlarm(at.id, stored) ? "alarm" : send, owner, attempts, mayAwait };
}

/** Records the failure, and returns the backoff before the next attempt. */
function noteFailure(
  host: AttemptHost,
  { at, stored, guard }: Attempt,
  failure: GrpcFailure,
): number {
  const { code: reason } = failure;
  host.failures.note(at, failureText(failure));
  if (!isNotDone(reason)) host.log.warn("an invocation has failed", { name: runKey(at), reason });
  const lacksRoom = reason === "OVERLOADED" && guard.run(() => areLettersFull(at)) === true;
  return backoffMs(lacksRoom ? FULL_BACKOFF : BACKOFF, stored.attempt);
}

/** The command that makes a call durable which was queued before its function became durable. */
function adoptCommand(
  { id, fn: { hold, workflow } }: DurableCall,
  invocation: Invocation,
): InvocationCommand | undefined {
  const { fingerprint, slot, fn, object, ttlMs, work, origin, owner, seed } = invocation;
  if (work?.onObject !== true) return undefined;
  const head = { fingerprint, slot, fn, object, ttlMs, origin, owner, seed };
  const holding = hold && !workflow && origin !== undefined ? { hold } : {};
  return { kind: "accept", id, ...head, ...holding, workflow, work, depth: 0, begins: false };
}
