// A call on the leader of its partition, and the code that all ways of running it share.
import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { WORKFLOWS_MAX } from "#api/workload/oaas/calls/workflows.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import type { Invocation, InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import { findInvocation, keyOfId } from "#workloads/core/grid/invocations/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";
import { GrpcFailure, type Responder } from "#workloads/platform/index.ts";

import type { DataCall } from "../../base/call.ts";
import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import type { EndedCall } from "../../events/events.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { InvocationProposal, ShardInvocations } from "../../shards/invocations.ts";
import { restoreFence, withKeyNamespace } from "../../shards/restored.ts";
import type { CallingHost, Job } from "../function-call.ts";
import type { RunEnd, TurnCall } from "../run.ts";
import type { Turns } from "../turns/turns.ts";
import { callKeysOf, type CallKeys } from "./call-keys.ts";
import type { FailedAttempts } from "./failed-attempts.ts";
import { resultTtlMsOf } from "./result-ttl.ts";
import type { Stages } from "./stages.ts";

/** A call on the leader of a partition that records calls. */
export interface LedCall extends TurnCall, Pick<CallKeys, "keyTerms" | "otherId"> {
  readonly collection: ServedCollection;
  readonly invocations: ShardInvocations;
  readonly request: Uint8Array;
  /** The longest duration of one call of the function, from the start of its turn. */
  readonly timeLimitMs: number;
  readonly sending?: Job["sending"];
}

/** The input for one attempt of a recorded invocation. */
export interface DurableCall extends LedCall {
  readonly id: string;
  /**
   * True if a method waits for this attempt of a stored call. The call's own headers do not show
   * that.
   */
  readonly hasNestedCaller?: boolean;
  /** If set, the function is not called, and this failure is stored as the invocation's result. */
  readonly refusal?: GrpcFailure | undefined;
  /**
   * If true, a call with an unknown outcome (a timeout, for example) ends the invocation with that
   * failure. Otherwise the attempt is dropped, and the function may be called again.
   */
  readonly failsOnUnknownOutcome?: boolean;
}

/** A recorded call as received from a caller. `ttlMs` is how long its result will be kept. */
export interface NewDurableCall extends DurableCall {
  readonly method: Method;
  readonly fingerprint: string;
  readonly ttlMs: number;
  readonly waitMs: number;
}

/** The parts of the member that runs depend on. */
export interface DurableHost extends CallingHost {
  readonly turns: Turns;
  readonly stages: Stages;
  readonly log: Logger;
  readonly failures: FailedAttempts;
  /** See `InvocationQueue`. */
  readonly queue: {
    checkOwner(call: LedCall, done: (failure?: GrpcFailure) => void): void;
    take(call: LedCall): (() => void) | undefined;
  };
}

/** Describes a received call under the id of its record. */
export function newDurableCall(
  { call, fn, timeLimitMs }: Pick<Job, "call" | "fn" | "timeLimitMs">,
  at: Pick<LedCall, "collection" | "shard" | "invocations" | "object"> & { readonly key: string },
  runs: {
    runningFingerprint(call: Pick<DurableCall, "collection" | "shard" | "id">): string | undefined;
  },
): NewDurableCall {
  const { method, request, headers, timeoutMs: waitMs } = call;
  const { collection, shard, invocations, object, key } = at;
  const running = (id: string) => runs.runningFingerprint({ collection, shard, id });
  const { id, fingerprint, otherId, keyTerms } = callKeysOf(call, {
    cls: collection.name,
    fn: fn.name,
    object: object ?? "",
    key,
    invocations,
    running,
  });
  const ttlMs = resultTtlMsOf(fn, headers);
  return {
    collection,
    shard,
    invocations,
    object,
    id,
    fingerprint,
    otherId,
    keyTerms,
    fn,
    request,
    headers,
    timeLimitMs,
    waitMs,
    method,
    ttlMs,
  };
}

/** The committed record of a call. */
export function findStored({
  invocations,
  id,
}: Pick<DurableCall, "invocations" | "id">): Invocation | undefined {
  return findInvocation(invocations.reader, id, memberClock.nowMs());
}

/** Builds the call of the function, with these headers and the idempotency key. */
export function jobOf(
  { collection, shard, fn, id, object, request, timeLimitMs, sending }: LedCall,
  given: DataCall["headers"],
  {
    run,
    durable,
    terms,
    stored,
    isWanted,
    ticket,
  }: Pick<Job, "run" | "durable" | "terms" | "stored" | "ticket"> & Pick<DataCall, "isWanted">,
): Job {
  const method = object === undefined ? Method.INVOKE_FN : Method.INVOKE_OBJ;
  const own = withKeyNamespace(given, shard);
  const headers = id === undefined ? own : { ...own, [INVOCATION_HEADER]: keyOfId(id) };
  const call = { method, request, headers, timeoutMs: timeLimitMs, isWanted };
  return {
    call,
    fn,
    timeLimitMs,
    spec: collection.spec,
    run,
    durable,
    terms,
    sending,
    stored,
    ticket,
    isVoid: restoreFence(shard),
  };
}

/** The end of a call as triggers see it. */
export function endedCallOf(
  { collection, shard, fn, object, headers, timeLimitMs }: LedCall,
  result: Uint8Array | GrpcFailure,
): EndedCall {
  const call = { headers, timeoutMs: timeLimitMs };
  return { collection, partition: shard.partition, fn: fn.name, object, call, result };
}

/** Returns the outbox command that fires the triggers on the function's end, if it has any. */
export function endCommands(
  { events }: CallingHost,
  call: LedCall,
  result: Uint8Array | GrpcFailure,
): readonly OutboxCommand[] {
  const command = events.endCommand(endedCallOf(call, result));
  return command === undefined ? [] : [command];
}

/** Runs a command on the record of a call. `done` is called when the command is durable. */
export function propose(
  { invocations, object, id }: Pick<DurableCall, "invocations" | "object" | "id">,
  proposal: Omit<InvocationProposal, "place">,
  done: (outcome: InvocationOutcome | GrpcFailure) => void,
): void {
  invocations.run({ ...proposal, place: object ?? id }, done);
}

/** Why the command that was to create or start the record of a call has not done so. */
export function refusalOf(
  { id, object = "" }: DurableCall,
  outcome: InvocationOutcome,
): GrpcFailure {
  if (outcome.kind === "reused") return keyReused(id);
  if (outcome.kind !== "workflows-full") return superseded(id);
  const text = `object "${object}" has ${WORKFLOWS_MAX} pending workflows, which is the limit`;
  return refuse("FUNCTION_BUSY", `${text}: spread the workflows over more objects`);
}

/** The failure for a request whose idempotency key was already used for a different request. */
export function keyReused(id: string): GrpcFailure {
  return refuse(
    "KEY_REUSED",
    `idempotency key "${keyOfId(id)}" was already used for another request`,
  );
}

/**
 * The failure for an attempt that has been superseded, typically after a leader change. Its code
 * makes the caller retry, and the retry gets the result of the current attempt.
 */
export function superseded(id: string): GrpcFailure {
  return refuse("NO_LEADER", `another member is running invocation "${keyOfId(id)}"`);
}

/** Returns the callback that passes the result of a run to its caller. */
export function answering(respond: Responder): RunEnd {
  return (result, repeated) =>
    result instanceof GrpcFailure ? respond.fail(result) : respond.ok([result], { repeated });
}
