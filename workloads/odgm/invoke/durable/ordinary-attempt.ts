// A logged attempt of a function that is not durable. A definite result is stored with the staged
// writes. Without one the attempt is dropped, which permits a retry, unless a second run could
// repeat writes (single-run.ts).
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import type { Invocation, InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import {
  isCurrentAttempt,
  keyOfId,
  queuedRequestOf,
  SEND_FUNCTION,
} from "#workloads/core/grid/invocations/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import { isFromTrustedTurn } from "#workloads/core/grid/turns/index.ts";
import { responseStatus, withPartition } from "#workloads/core/net/rest/index.ts";
import { crashVerdictOf } from "#workloads/platform/functions/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { keyTermsOf, notesHeadOf, storedKeyTermsOf } from "./call-keys.ts";
import { mustStayPending } from "./letter-room.ts";
import { withPrincipal } from "../../meta/principals.ts";
import { effectsOutdated, type CallEffects } from "../../shards/invocations.ts";
import { CallNotes } from "../call-notes.ts";
import { callFunction, needsObjectLock, type CallFate, type Job } from "../function-call.ts";
import type { Run } from "../run.ts";
import { isLockConflict } from "../turns/chain.ts";
import { failureText } from "./dead-call.ts";
import type { DurableCall, DurableHost } from "./durable-call.ts";
import { endedCallOf, jobOf, propose, superseded } from "./durable-call.ts";
import { giveUp, isAnswer } from "./give-up.ts";
import { isGivenUp } from "./letter-rules.ts";
import { toStoredResult, withInvocationId } from "./results.ts";
import { interrupted, runsAtMostOnce } from "./single-run.ts";
import type { Stage } from "./stages.ts";

/** An attempt whose start is committed. It must finish its run, or make the run give way. */
export interface BegunAttempt {
  readonly host: DurableHost;
  readonly call: DurableCall;
  /** The call's record at the start of the attempt, which has the attempt's number. */
  readonly stored: Invocation;
  readonly run: Run;
  /** True if the attempt starts from the stored call, and not for a waiting caller. */
  readonly isFromQueue: boolean;
}

/** Calls the function, records its end for triggers, and commits its result. */
export function runOrdinaryAttempt(begun: BegunAttempt): void {
  const { host, call, stored, run } = begun;
  const isSingle = runsAtMostOnce(host, call, stored);
  const refusal = isSingle && stored.attempt > 1 ? interrupted(call) : call.refusal;
  if (refusal !== undefined) {
    commitResult(begun, undefined, refusal);
    return;
  }
  const stage = openStage(begun);
  const onEnd = (answer: Uint8Array | GrpcFailure, fate: CallFate): void => {
    stage?.close();
    if (isSingle && isLockConflict(answer)) {
      interruptAttempt(begun, answer);
      return;
    }
    if (isLockConflict(answer)) {
      dropAttempt(begun);
      run.giveWay(answer);
      return;
    }
    if (isOutrun(stage, answer, stored.origin)) {
      failAttempt(begun, effectsOutdated());
      return;
    }
    const crash = crashVerdictOf(answer);
    const isFatal = begun.isFromQueue && crash === "fatal";
    // Only a method has a verdict, and it repeats its calls and sends under the same keys.
    const isLost = fate === "unknown" && crash === undefined;
    const isFinal =
      isFatal || fate === "decided" || (isLost && call.failsOnUnknownOutcome === true);
    const fail = isSingle && fate !== "undone" ? interruptAttempt : failAttempt;
    host.events.recordEnd(endedCallOf(call, answer), (recordFailure) => {
      if (recordFailure !== undefined) fail(begun, recordFailure);
      else if (!(answer instanceof GrpcFailure))
        commitResult(begun, stage, withInvocationId(answer, keyOfId(call.id)));
      else if (isFinal) commitResult(begun, stage, answer);
      else fail(begun, answer);
    });
  };
  callFunction(host, attemptJob(begun, stage), run.guard(onEnd));
}

/** Starts staging the writes of an exclusive call, over the committed object. */
export function openStage(
  { host, call, stored, run: { lease, token } }: BegunAttempt,
  attempt?: Stage["attempt"],
): Stage | undefined {
  const { id, invocations } = call;
  const { reader } = invocations;
  const keepsNotes = attempt === undefined && lease !== undefined;
  const head = stored.work === undefined ? notesHeadOf(call, { ...stored, id }) : { ...stored, id };
  const notes = keepsNotes ? new CallNotes(invocations, head) : undefined;
  return token && host.stages.open(call, { token, reader, attempt, notes });
}

/**
 * The call of the function. A macro uses the request and principal stored when it was queued, so
 * that every attempt runs the same flow on the same input for one caller.
 */
export function attemptJob(
  { call, stored, run }: Pick<BegunAttempt, "call" | "stored"> & Partial<BegunAttempt>,
  stage: Stage | undefined,
  { methodMs, workflow, acceptsCode, decisions, serving }: Partial<AttemptTerms> = {},
): Job {
  const { id, invocations } = call;
  const { attempt, origin, hold } = stored;
  const queued = call.fn.macro === "" ? undefined : queuedRequestOf(stored);
  const own = queued === undefined ? call.headers : withPrincipal(call.headers, queued.principal);
  const headers = run?.turn && stage ? run.turn.headers(own, stage.tokenText) : own;
  const isNested = call.hasNestedCaller === true || isFromTrustedTurn(call.headers);
  const keys = stored.work === undefined ? keyTermsOf(call) : storedKeyTermsOf(stored);
  return jobOf(
    { ...call, request: withPresentPartition(call, queued?.request ?? call.request) },
    headers,
    {
      terms: {
        // A workflow keeps no object, but it replays its reads and failures like a holder.
        holds: hold === true || workflow !== undefined,
        workflow,
        acceptsCode,
        serving,
        decisions,
        hasScopedKeys: origin !== undefined,
        ...keys,
        methodMs,
        isNested,
        notes: stage?.notes?.term,
      },
      stored,
      isWanted: () => isCurrentAttempt(invocations.reader, { id, attempt }, memberClock.nowMs()),
    },
  );
}

/**
 * A stored request can name a partition that its object has left. Requests with a token follow the
 * move by themselves, and the request of a send names its target. The requests of a workflow follow
 * it too, because its address must not change: a replay finds its calls by their arguments.
 */
function withPresentPartition({ fn, object, shard }: DurableCall, request: Uint8Array): Uint8Array {
  const followsMoves = needsObjectLock(fn) || fn.workflow;
  if (followsMoves || fn.name === SEND_FUNCTION || object === undefined) return request;
  const named = decodeInvokeRequest(request)?.partition ?? 0;
  return named === 0 || named === shard.partition
    ? request
    : withPartition(Method.INVOKE_OBJ, request, shard.partition);
}

/** The staged writes, to be committed with the end. */
export function effectsOf(
  { headers }: DurableCall,
  stage: Stage | undefined,
): CallEffects | undefined {
  return stage && { writes: stage.staged.effects, token: stage.token, depth: eventDepth(headers) };
}

/** The command that stores the result of the attempt. */
export function endCommand({ call, stored, run }: BegunAttempt, result: Uint8Array | GrpcFailure) {
  return {
    kind: "end" as const,
    id: call.id,
    attempt: stored.attempt,
    result: toStoredResult(result),
    admittedBy: run.turn?.admittedBy,
  };
}

/** Returns the callback for the last command of an attempt, which answers with `result`. */
export function finishing({ call, run }: BegunAttempt, result: Uint8Array | GrpcFailure) {
  return (outcome: InvocationOutcome | GrpcFailure): void => {
    if (outcome instanceof GrpcFailure) run.finish(outcome);
    else run.finish(outcome.kind === "done" ? result : superseded(call.id));
  };
}

/** Abandons the attempt without a result. A queued call keeps `cause` as its last error. */
export function dropAttempt({ host, call, stored }: BegunAttempt, cause?: GrpcFailure): void {
  // A record of call format 1 tells a retry under format 2 which keys its nested calls have used.
  const isKept = stored.origin === undefined && stored.work === undefined;
  if (isKept && !runsAtMostOnce(host, call, stored)) return;
  const counts = crashVerdictOf(cause) !== "spared";
  const failure =
    stored.work && cause && call.invocations.format.keep({ why: failureText(cause), counts });
  const command = { kind: "drop" as const, id: call.id, attempt: stored.attempt, failure };
  // After a failure the record stays `running`, as if this member had crashed.
  propose(call, { command }, () => undefined);
}

/**
 * Whether the function has failed unexpectedly, and not with an error that its author has chosen.
 */
export function isFault(answer: Uint8Array | GrpcFailure): boolean {
  return answer instanceof GrpcFailure || responseStatus(answer) === ResponseStatus.SYSTEM_ERROR;
}

/**
 * Whether the function has failed after another writer changed its object. The result of a send has
 * no reader, so such a failure is not stored, and the sender repeats the call.
 */
export function isOutrun(
  stage: Stage | undefined,
  answer: Uint8Array | GrpcFailure,
  origin: Invocation["origin"] = "client",
): boolean {
  return stage?.staged.isOutdated === true && isFault(answer) && origin !== "client";
}

function failAttempt(begun: BegunAttempt, failure: GrpcFailure): void {
  dropAttempt(begun, failure);
  begun.run.finish(failure);
}

/** The waiting callers get the failure, and every retry gets CALL_INTERRUPTED. */
function interruptAttempt(begun: BegunAttempt, failure: GrpcFailure): void {
  const command = endCommand(begun, interrupted(begun.call, failure));
  propose(begun.call, { command }, finishing(begun, failure));
}

/** Commits the result together with the staged writes, unless a later attempt has begun. */
function commitResult(
  begun: BegunAttempt,
  stage: Stage | undefined,
  result: Uint8Array | GrpcFailure,
): void {
  const { host, call, stored, run } = begun;
  // A method that fails changes nothing. Any other function keeps its writes.
  const isDiscarded = run.lease !== undefined && isFault(result);
  const effects = isDiscarded ? undefined : effectsOf(call, stage);
  const proposal = { command: endCommand(begun, result), effects };
  const onEnded = finishing(begun, result);
  if (!begun.isFromQueue || !isGivenUp(stored, result)) propose(call, proposal, onEnded);
  else if (mustStayPending(call, stored)) {
    const text = "the dead letters of the partition are full: retry or cancel some";
    // `parseOverflowError` reads the stored text.
    const end = isAnswer(result) ? "has failed" : "was refused";
    failAttempt(
      begun,
      refuse("OVERLOADED", `${text}; the call ${end} with ${failureText(result)}`),
    );
  } else giveUp(host, call, { ...proposal, failure: result }, onEnded);
}
