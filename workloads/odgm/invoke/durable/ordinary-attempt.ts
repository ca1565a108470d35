// A logged attempt of a function that is not durable. A definite result is stored with the staged
// writes. Without one the attempt is dropped, which permits a retry.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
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
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { mustStayPending } from "./letter-room.ts";
import { withPrincipal } from "../../meta/principals.ts";
import type { CallEffects } from "../../shards/invocations.ts";
import { effectsOutdated } from "../../shards/invocations.ts";
import { guarded } from "../admission.ts";
import { CallNotes } from "../call-notes.ts";
import type { CallFate, Job } from "../function-call.ts";
import { callFunction, needsObjectLock } from "../function-call.ts";
import { isLockConflict } from "../turns/chain.ts";
import type { Turn } from "../turns/turn.ts";
import { failureText } from "./dead-call.ts";
import type { DurableCall, DurableHost } from "./durable-call.ts";
import { endedCallOf, jobOf, superseded } from "./durable-call.ts";
import { giveUp } from "./give-up.ts";
import { isGivenUp } from "./letter-rules.ts";
import { toStoredResult, withInvocationId } from "./results.ts";
import type { Stage } from "./stages.ts";

/** An attempt whose start is committed. It must end by `finish`, or by a restart of `giveWay`. */
export interface BegunAttempt {
  readonly host: DurableHost;
  readonly call: DurableCall;
  /** The call's record at the start of the attempt, which has the attempt's number. */
  readonly stored: Invocation;
  readonly exclusive:
    { readonly turn: Turn; readonly token: ExclusiveToken; readonly isLeased: boolean } | undefined;
  /** True if the attempt starts from the stored call, and not for a waiting caller. */
  readonly isFromQueue: boolean;
  /** How often the run has given way. */
  readonly restarts: number;
  /** See `Turn.giveWay`. */
  readonly giveWay: (conflict: GrpcFailure) => GrpcFailure | undefined;
  readonly finish: (result: Uint8Array | GrpcFailure) => void;
}

/** Calls the function, records its end for triggers, and commits its result. */
export function runOrdinaryAttempt(begun: BegunAttempt): void {
  const { host, call, stored, finish } = begun;
  if (call.refusal !== undefined) {
    commitResult(begun, undefined, call.refusal);
    return;
  }
  const stage = openStage(begun);
  const onEnd = (answer: Uint8Array | GrpcFailure, fate: CallFate): void => {
    stage?.close();
    if (isLockConflict(answer)) {
      dropAttempt(begun);
      const passed = begun.giveWay(answer);
      if (passed !== undefined) finish(passed);
      return;
    }
    // The result of a send has no reader, so its sender must be able to repeat it.
    if (
      stage?.staged.isOutdated === true &&
      isFault(answer) &&
      (stored.origin ?? "client") !== "client"
    ) {
      failAttempt(begun, effectsOutdated());
      return;
    }
    const isFinal =
      fate === "decided" || (fate === "unknown" && call.failsOnUnknownOutcome === true);
    host.events.recordEnd(endedCallOf(call, answer), (recordFailure) => {
      if (recordFailure !== undefined) failAttempt(begun, recordFailure);
      else if (!(answer instanceof GrpcFailure))
        commitResult(begun, stage, withInvocationId(answer, keyOfId(call.id)));
      else if (isFinal) commitResult(begun, stage, answer);
      else failAttempt(begun, answer);
    });
  };
  callFunction(host, attemptJob(begun, stage), guarded(onEnd, finish));
}

/** Starts staging the writes of an exclusive call, over the committed object. */
export function openStage(
  { host, call, stored, exclusive }: BegunAttempt,
  attempt?: Stage["attempt"],
): Stage | undefined {
  const { id, invocations } = call;
  const { reader } = invocations;
  const keepsNotes = attempt === undefined && exclusive?.isLeased === true;
  const notes = keepsNotes ? new CallNotes(invocations, { ...stored, id }) : undefined;
  return exclusive && host.stages.open(call, { token: exclusive.token, reader, attempt, notes });
}

/**
 * The call of the function. A macro uses the request and principal stored when it was queued, so
 * that every attempt runs the same flow on the same input for one caller.
 */
export function attemptJob(
  { call, stored, exclusive }: BegunAttempt,
  stage: Stage | undefined,
  { methodMs, workflow }: Pick<AttemptTerms, "methodMs" | "workflow"> = {},
): Job {
  const { id, invocations } = call;
  const { attempt, origin, hold } = stored;
  const queued = call.fn.macro === "" ? undefined : queuedRequestOf(stored);
  const own = queued === undefined ? call.headers : withPrincipal(call.headers, queued.principal);
  const headers = exclusive && stage ? exclusive.turn.headers(own, stage.tokenText) : own;
  const isNested = call.hasNestedCaller === true || isFromTrustedTurn(call.headers);
  return jobOf(
    { ...call, request: withPresentPartition(call, queued?.request ?? call.request) },
    headers,
    {
      terms: {
        // A workflow keeps no object, but it replays its reads and failures like a holder.
        holds: hold === true || workflow !== undefined,
        workflow,
        hasScopedKeys: origin !== undefined,
        methodMs,
        isNested,
        notes: stage?.notes?.term,
      },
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
export function endCommand(
  { call, stored, exclusive }: BegunAttempt,
  result: Uint8Array | GrpcFailure,
) {
  const admittedBy = exclusive?.turn.admittedBy;
  return {
    kind: "end" as const,
    id: call.id,
    attempt: stored.attempt,
    result: toStoredResult(result),
    admittedBy,
  };
}

/** Abandons the attempt without a result. A queued call keeps `cause` as its last error. */
export function dropAttempt({ call, stored }: BegunAttempt, cause?: GrpcFailure): void {
  const { invocations, object, id } = call;
  // A record of call format 1 tells a retry under format 2 which keys its nested calls have used.
  if (stored.origin === undefined && stored.work === undefined) return;
  const isKept = cause !== undefined && stored.work !== undefined && invocations.hasCallFormat();
  const failure = isKept ? { why: failureText(cause) } : undefined;
  const command = { kind: "drop" as const, id, attempt: stored.attempt, failure };
  // A failure is harmless: the record stays `running`, and a retry begins a new attempt anyway.
  invocations.run({ command, place: object ?? id }, () => undefined);
}

/**
 * Whether the function has failed unexpectedly, and not with an error that its author has chosen.
 */
export function isFault(answer: Uint8Array | GrpcFailure): boolean {
  return answer instanceof GrpcFailure || responseStatus(answer) === ResponseStatus.SYSTEM_ERROR;
}

function failAttempt(begun: BegunAttempt, failure: GrpcFailure): void {
  dropAttempt(begun, failure);
  begun.finish(failure);
}

/** Commits the result together with the staged writes, unless a later attempt has begun. */
function commitResult(
  begun: BegunAttempt,
  stage: Stage | undefined,
  result: Uint8Array | GrpcFailure,
): void {
  const { host, call, stored, finish } = begun;
  const { invocations, id, object } = call;
  // A method that fails changes nothing. Any other function keeps its writes.
  const isDiscarded = begun.exclusive?.isLeased === true && isFault(result);
  const effects = isDiscarded ? undefined : effectsOf(call, stage);
  const proposal = { command: endCommand(begun, result), effects };
  const onEnded = (outcome: InvocationOutcome | GrpcFailure): void => {
    if (outcome instanceof GrpcFailure) finish(outcome);
    else finish(outcome.kind === "done" ? result : superseded(id));
  };
  if (!begun.isFromQueue || !isGivenUp(stored, result)) {
    invocations.run({ ...proposal, place: object ?? id }, onEnded);
  } else if (mustStayPending(call, stored)) {
    const text = "the dead letters of the partition are full: retry or cancel some";
    failAttempt(
      begun,
      refuse("OVERLOADED", `${text}; the call has failed with ${failureText(result)}`),
    );
  } else giveUp(host, call, { ...proposal, failure: result }, onEnded);
}
