import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import type { ExclusiveToken, HeldToken } from "#workloads/core/grid/demand/index.ts";
import { renderExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import type {
  DurableOrigin,
  InvocationCommand,
  InvocationOutcome,
  InvocationResult,
} from "#workloads/core/grid/invocations/index.ts";
import {
  findInvocation,
  isCurrentAttempt,
  isFinalStatus,
  limitResultSize,
  planRetry,
  queuedRequestOf,
  SEND_FUNCTION,
} from "#workloads/core/grid/invocations/index.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";
import { INVOCATION_HEADER, responseStatus } from "#workloads/core/net/rest/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import { refuse } from "../../base/errors.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type {
  CallEffects,
  InvocationProposal,
  ShardInvocations,
} from "../../shards/invocations.ts";
import type { Shard } from "../../shards/shard.ts";
import type { CallFate, CallingHost } from "../function-call.ts";
import { callFunction, needsObjectLock } from "../function-call.ts";
import { isLockConflict, lockConflict } from "../lock-conflicts.ts";
import type { ObjectLock, ObjectLocks, ReleaseLock } from "../object-locks.ts";
import { lockNameOf } from "../object-locks.ts";
import { withPrincipal } from "../../meta/principals.ts";
import { failureText, LOGGED_MAX } from "./dead-call.ts";
import type { FailedAttempts } from "./failed-attempts.ts";
import { giveUp, isGivenUp, needsLetter } from "./give-up.ts";
import { replayResult, withInvocationId } from "./results.ts";
import { StagedCall } from "./staged.ts";

/** The input for one attempt of a durable invocation, on the leader of its partition. */
export interface DurableCall {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly invocations: ShardInvocations;
  readonly fn: CollectionFunction;
  readonly id: string;
  /** The object that the function is called on; undefined for a call on the class. */
  readonly object: string | undefined;
  readonly request: Uint8Array;
  readonly headers: Readonly<Record<string, string>>;
  /** The longest duration of one call of the function. */
  readonly timeLimitMs: number;
  /** If set, the function is not called, and this failure is stored as the invocation's result. */
  readonly refusal?: GrpcFailure | undefined;
  /**
   * If true, a call with an unknown outcome (a timeout, for example) ends the invocation with that
   * failure. Otherwise the attempt is dropped, and the function may be called again.
   */
  readonly failsOnUnknownOutcome?: boolean;
}

/** The parts of the member that a {@link DurableRun} depends on. */
export interface DurableHost extends CallingHost {
  readonly locks: ObjectLocks;
  readonly log: Logger;
  readonly failures: FailedAttempts;
  /** Wakes the invocation queue, at once or when a retry is due in `afterMs`. */
  readonly wakeQueue: (afterMs?: number) => void;
  /**
   * Routes the reads and writes that carry this fencing token to the staged call. Returns a
   * function that removes the route.
   */
  stage(token: HeldToken, call: StagedCall, attempt: RunningAttempt | undefined): () => void;
}

/** An attempt of a durable function, which may record steps while the function runs. */
export interface RunningAttempt extends DurableOrigin {
  readonly invocations: ShardInvocations;
  readonly id: string;
  readonly attempt: number;
}

const JITTER = { next: Math.random };

/**
 * Receives the result of a durable invocation. `repeated` is true if the result comes from a run
 * that an earlier request started.
 */
export type DurableEnd = (result: Uint8Array | GrpcFailure, repeated: boolean) => void;

/**
 * One attempt of a durable invocation. It goes through these steps:
 *
 *   1. If the function is exclusive, take the object's lock and a fencing token.
 *   2. Commit an `open`, `accept` or `start` command, which assigns the attempt number.
 *   3. Call the function. The writes of an exclusive call to its object are staged in memory.
 *   4. Record the end of the function for triggers.
 *   5. Commit an `end` command, which stores the result and the staged writes atomically.
 *
 * If the function gave no definite result, step 5 is usually a `drop` command, which permits a
 * retry. Every path ends in `#finish`, which releases the lock.
 *
 * For a function that is declared durable, step 4 is part of step 5, so that triggers see only the
 * final result. A failed attempt commits a `retry` command instead.
 */
export class DurableRun {
  readonly #host: DurableHost;
  readonly #call: DurableCall;
  readonly #onEnd: DurableEnd;
  /** Releases the object's lock. Does nothing until `start` has acquired the lock. */
  #releaseLock: ReleaseLock = () => undefined;
  /** The object's lock and fencing token. Set by `start`, and only for an exclusive function. */
  #exclusive: { readonly lock: ObjectLock; readonly token: ExclusiveToken } | undefined;
  /** Stops routing requests to `#staged`. Set by `#stage`, and called when the function ends. */
  #unstage: () => void = () => undefined;
  /** The uncommitted writes of an exclusive call. Set by `#stage` before the function is called. */
  #staged: StagedCall | undefined;
  /** Set by `start` if the attempt begins from the stored call, and not for a waiting caller. */
  #isFromQueue = false;

  /** `onEnd` is called exactly once, with the result or the failure of the attempt. */
  constructor(host: DurableHost, call: DurableCall, onEnd: DurableEnd) {
    this.#host = host;
    this.#call = call;
    this.#onEnd = onEnd;
  }

  /** Takes the object's lock if the function needs it, then proposes `first`. */
  start(first: InvocationCommand): void {
    const { fn, object, shard } = this.#call;
    this.#isFromQueue = first.kind === "start";
    if (!needsObjectLock(fn) || object === undefined) {
      this.#propose(first, (outcome) => this.#onOpened(outcome));
      return;
    }
    const refuseLock = (): void => this.#finish(lockConflict(object));
    const taker = { headers: this.#call.headers, refuse: refuseLock };
    const begin = (end: ReleaseLock, lock: ObjectLock): void => {
      this.#releaseLock = end;
      shard.issueToken(object, (token) => {
        if (token instanceof GrpcFailure) {
          this.#finish(token);
          return;
        }
        this.#exclusive = { lock, token };
        this.#propose(first, (outcome) => this.#onOpened(outcome));
      });
    };
    if (this.#host.locks.take(lockNameOf(this.#call), begin, taker) === undefined) {
      this.#finish(refuse("OVERLOADED", `too many calls wait for object "${object}"`));
    }
  }

  /** Commits a command to the partition. If that fails, ends the run without calling `done`. */
  #propose(command: InvocationCommand, done: (outcome: InvocationOutcome) => void): void {
    const { invocations, object, id } = this.#call;
    const effects = command.kind === "end" ? this.#effects() : undefined;
    invocations.run({ command, place: object ?? id, effects }, (outcome) => {
      if (outcome instanceof GrpcFailure) this.#finish(outcome);
      else done(outcome);
    });
  }

  #effects(): CallEffects | undefined {
    if (this.#exclusive === undefined) return undefined;
    const writes = this.#staged?.effects ?? [];
    return { writes, token: this.#exclusive.token, depth: eventDepth(this.#call.headers) };
  }

  #onOpened(outcome: InvocationOutcome): void {
    const { id } = this.#call;
    switch (outcome.kind) {
      case "begun":
        if (this.#isReplaced()) this.#finish(EMPTY_RESPONSE);
        else this.#callFunction(outcome.attempt);
        return;
      case "known":
        this.#resumeExisting();
        return;
      case "reused":
        this.#finish(keyReused(id));
        return;
      case "queued":
      case "superseded":
      case "done":
      case "steps-full":
        this.#finish(supersededFailure(id));
        return;
    }
  }

  /**
   * Whether a write has replaced this send or alarm since the queue read it. `start` has then begun
   * an attempt of the new one, which this run must not end. The queue starts it when it is due.
   * The state machine cannot refuse that `start`, because replicas of older releases apply it.
   */
  #isReplaced(): boolean {
    const { fn, invocations, id, request } = this.#call;
    if (fn.name !== SEND_FUNCTION) return false;
    const stored = findInvocation(invocations.reader, id, systemClock.nowMs());
    const queued = stored && queuedRequestOf(stored);
    return queued === undefined || Buffer.compare(queued.request, request) !== 0;
  }

  /**
   * Handles an `open` command that found an existing record. Replays the result if the invocation
   * has ended. Otherwise the invocation is in the queue, and is started now for the waiting caller.
   */
  #resumeExisting(): void {
    const { invocations, id } = this.#call;
    const stored = findInvocation(invocations.reader, id, systemClock.nowMs());
    if (stored?.result !== undefined) this.#finish(replayResult(stored.result), true);
    else if (stored === undefined) this.#finish(supersededFailure(id));
    else {
      const { atMs } = stored;
      this.#propose({ kind: "start", id, atMs }, (outcome) => this.#onOpened(outcome));
    }
  }

  #callFunction(attempt: number): void {
    const { object, timeLimitMs, fn, id, refusal, collection } = this.#call;
    const durable = this.#durableAttempt(attempt);
    if (refusal !== undefined) {
      if (durable === undefined) this.#commitResult(attempt, refusal);
      else this.#retryOrGiveUp(durable, refusal, refusal.code !== "FUNCTION_DISABLED");
      return;
    }
    const method = object === undefined ? Method.INVOKE_FN : Method.INVOKE_OBJ;
    const input = this.#input();
    const headers = this.#stage({ ...input.headers, [INVOCATION_HEADER]: id }, durable);
    const isWanted = (): boolean =>
      isCurrentAttempt(this.#call.invocations.reader, { id, attempt }, systemClock.nowMs());
    const call = {
      method,
      request: input.request,
      headers,
      timeoutMs: timeLimitMs,
      isWanted,
    };
    const { spec } = collection;
    callFunction(this.#host, { call, fn, timeLimitMs, spec, durable }, (answer, fate) => {
      if (durable === undefined) this.#onFunctionEnd(attempt, answer, fate);
      else this.#onMethodEnd(durable, answer);
    });
  }

  /** Returns the attempt that has just begun, if it is one of a durable function. */
  #durableAttempt(attempt: number): RunningAttempt | undefined {
    const { fn, invocations, id } = this.#call;
    if (!fn.durable) return undefined;
    const origin = findInvocation(invocations.reader, id, systemClock.nowMs())?.durable;
    return origin && { ...origin, invocations, id, attempt };
  }

  /** Commits a final response with the staged writes. Anything else fails the attempt. */
  #onMethodEnd(running: RunningAttempt, answer: Uint8Array | GrpcFailure): void {
    this.#unstage();
    if (answer instanceof GrpcFailure || !isFinalStatus(responseStatus(answer))) {
      this.#retryOrGiveUp(running, answer, true);
      return;
    }
    const { id, attempt, invocations } = running;
    const response = withInvocationId(answer, id);
    const command = { kind: "end" as const, id, attempt, result: toStoredResult(response) };
    const outbox = this.#endCommands(response);
    const proposal = { command, place: this.#call.object ?? id, effects: this.#effects(), outbox };
    const onEnded = (outcome: InvocationOutcome | GrpcFailure): void => {
      if (outcome instanceof GrpcFailure) {
        const isOfPartition = isNotDone(outcome.code) || outcome.code === "OUTCOME_UNKNOWN";
        this.#retryOrGiveUp(running, outcome, !isOfPartition);
        return;
      }
      if (this.#queuesCalls()) this.#host.wakeQueue();
      this.#finish(outcome.kind === "done" ? response : supersededFailure(id));
    };
    if (needsLetter(this.#call, response)) {
      giveUp(this.#host, this.#call, { ...proposal, failure: response }, onEnded);
    } else invocations.run(proposal, onEnded);
  }

  /** Discards the staged writes, and stores the next due time or the dead letter. */
  #retryOrGiveUp(
    running: RunningAttempt,
    failure: Uint8Array | GrpcFailure,
    mayGiveUp: boolean,
  ): void {
    const { id, attempt } = running;
    const { collection, fn, object } = this.#call;
    const nowMs = systemClock.nowMs();
    const plan = planRetry({ ...running, mayGiveUp }, nowMs, JITTER);
    if (plan.kind === "give-up") {
      this.#giveUp(running, failure);
      return;
    }
    const why = failureText(failure);
    this.#host.failures.note(this.#call, why);
    const fields = { collection: collection.name, fn: fn.name, object, id, attempt };
    this.#host.log.warn("a durable call has failed and will be retried", {
      ...fields,
      ...traceFields(this.#call.headers["traceparent"]),
      why: why.slice(0, LOGGED_MAX),
    });
    this.#propose(
      { kind: "retry", id, attempt, dueMs: plan.dueMs, isInterrupted: !mayGiveUp },
      () => {
        this.#host.wakeQueue(plan.dueMs - systemClock.nowMs());
        this.#finish(refuse("FUNCTION_UNAVAILABLE", why));
      },
    );
  }

  /** Ends a durable call with its last failure as the result. */
  #giveUp({ id, attempt }: RunningAttempt, failure: Uint8Array | GrpcFailure): void {
    const result = failure instanceof GrpcFailure ? failure : withInvocationId(failure, id);
    this.#endAsDeadLetter(attempt, result, { outbox: this.#endCommands(result) });
  }

  #endAsDeadLetter(
    attempt: number,
    failure: Uint8Array | GrpcFailure,
    beside: Pick<InvocationProposal, "effects" | "outbox">,
  ): void {
    const { id } = this.#call;
    const command = { kind: "end" as const, id, attempt, result: toStoredResult(failure) };
    giveUp(this.#host, this.#call, { ...beside, command, failure }, (outcome) => {
      if (this.#queuesCalls()) this.#host.wakeQueue();
      if (outcome instanceof GrpcFailure) this.#finish(outcome);
      else this.#finish(outcome.kind === "done" ? failure : supersededFailure(id));
    });
  }

  /** Returns the outbox command that fires the triggers on the function's end, if it has any. */
  #endCommands(result: Uint8Array | GrpcFailure): readonly OutboxCommand[] {
    const { collection, shard, fn, object, headers, timeLimitMs } = this.#call;
    const call = { headers, timeoutMs: timeLimitMs };
    const ended = { collection, partition: shard.partition, fn: fn.name, object, call, result };
    const command = this.#host.events.endCommand(ended);
    return command === undefined ? [] : [command];
  }

  /**
   * Returns the request and headers for the function. A macro uses the request and principal stored
   * when it was queued, so that every attempt runs the same flow on the same input for one caller.
   */
  #input(): Pick<DurableCall, "request" | "headers"> {
    const { fn, id, invocations, request, headers } = this.#call;
    if (fn.macro === "") return { request, headers };
    const stored = findInvocation(invocations.reader, id, systemClock.nowMs());
    const queued = stored && queuedRequestOf(stored);
    if (queued === undefined) return { request, headers };
    return { request: queued.request, headers: withPrincipal(headers, queued.principal) };
  }

  /**
   * For an exclusive call, starts staging its writes and adds the fencing token and the lock's name
   * to the headers. For any other call, returns the headers unchanged.
   */
  #stage(
    headers: DurableCall["headers"],
    attempt: RunningAttempt | undefined,
  ): DurableCall["headers"] {
    const { object, collection, shard, invocations, fn } = this.#call;
    if (this.#exclusive === undefined || object === undefined) return headers;
    const { lock, token } = this.#exclusive;
    const { reader } = invocations;
    this.#staged = new StagedCall({ partition: shard.partition, reader, object });
    const held = { ...token, cls: collection.name, object, staged: true };
    this.#unstage = this.#host.stage(held, this.#staged, attempt);
    return lock.begin({ headers, token: renderExclusiveToken(held), fn });
  }

  #onFunctionEnd(attempt: number, answer: Uint8Array | GrpcFailure, fate: CallFate): void {
    this.#unstage();
    const { collection, shard, fn, object, headers, timeLimitMs, id, failsOnUnknownOutcome } =
      this.#call;
    const call = { headers, timeoutMs: timeLimitMs };
    const at = { collection, partition: shard.partition, fn: fn.name, object, call };
    if (isLockConflict(answer)) {
      this.#dropAttempt(attempt);
      this.#finish(answer);
      return;
    }
    this.#host.events.recordEnd({ ...at, result: answer }, (recordFailure) => {
      if (recordFailure !== undefined) {
        this.#dropAttempt(attempt);
        this.#finish(recordFailure);
      } else if (!(answer instanceof GrpcFailure)) {
        this.#commitResult(attempt, withInvocationId(answer, id));
      } else if (fate === "decided" || (fate === "unknown" && failsOnUnknownOutcome === true)) {
        this.#commitResult(attempt, answer);
      } else {
        this.#dropAttempt(attempt);
        this.#finish(answer);
      }
    });
  }

  /** Abandons the attempt without a result, so that a retry calls the function again. */
  #dropAttempt(attempt: number): void {
    const { invocations, object, id } = this.#call;
    const command = { kind: "drop" as const, id, attempt };
    // A failure is harmless: the record stays `running`, and a retry begins a new attempt anyway.
    invocations.run({ command, place: object ?? id }, () => undefined);
  }

  /** Commits the result together with the staged writes, unless a later attempt has begun. */
  #commitResult(attempt: number, result: Uint8Array | GrpcFailure): void {
    const { id } = this.#call;
    if (this.#isFromQueue && isGivenUp(this.#call.fn.name, result)) {
      this.#endAsDeadLetter(attempt, result, { effects: this.#effects() });
      return;
    }
    this.#propose({ kind: "end", id, attempt, result: toStoredResult(result) }, ({ kind }) => {
      if (this.#queuesCalls()) this.#host.wakeQueue();
      this.#finish(kind === "done" ? result : supersededFailure(id));
    });
  }

  #queuesCalls(): boolean {
    const writes = this.#staged?.effects ?? [];
    return writes.some((one) => one.kind === "mutate" && one.terms?.later !== undefined);
  }

  #finish(result: Uint8Array | GrpcFailure, repeated = false): void {
    this.#releaseLock();
    this.#onEnd(result, repeated);
  }
}

/** Limits the size here already, because a Raft command has at most 1 MiB. */
function toStoredResult(result: Uint8Array | GrpcFailure): InvocationResult {
  if (!(result instanceof GrpcFailure))
    return limitResultSize({ kind: "answered", response: result });
  const { status: code, code: reason, message } = result;
  return { kind: "failed", code, reason, message };
}

/** The failure for a request whose idempotency key was already used for a different request. */
export function keyReused(id: string): GrpcFailure {
  return refuse("KEY_REUSED", `idempotency key "${id}" was already used for another request`);
}

/**
 * The failure for an attempt that has been superseded, typically after a leader change. Its code
 * makes the caller retry, and the retry gets the result of the current attempt.
 */
function supersededFailure(id: string): GrpcFailure {
  return refuse("NO_LEADER", `another member is running invocation "${id}"`);
}
