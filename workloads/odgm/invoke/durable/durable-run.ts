import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import type { ExclusiveToken, HeldToken } from "#workloads/core/grid/demand/index.ts";
import { renderExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import type {
  InvocationCommand,
  InvocationOutcome,
  InvocationResult,
} from "#workloads/core/grid/invocations/index.ts";
import { findInvocation, isCurrentAttempt } from "#workloads/core/grid/invocations/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { CallEffects, ShardInvocations } from "../../shards/invocations.ts";
import type { Shard } from "../../shards/shard.ts";
import type { CallFate, CallingHost } from "../function-call.ts";
import { callFunction, needsObjectLock } from "../function-call.ts";
import { isLockConflict, lockConflict } from "../lock-conflicts.ts";
import type { ObjectLock, ObjectLocks, ReleaseLock } from "../object-locks.ts";
import { lockNameOf } from "../object-locks.ts";
import { resultAgain, withInvocationId } from "./results.ts";
import { StagedCall } from "./staged.ts";

/** An invocation with an id, at the replica that leads its partition. */
export interface DurableCall {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly invocations: ShardInvocations;
  readonly fn: CollectionFunction;
  readonly id: string;
  /** undefined: a function of the class. */
  readonly object: string | undefined;
  readonly request: Uint8Array;
  readonly headers: Readonly<Record<string, string>>;
  /** Longest time of one call of the function. */
  readonly bound: number;
  /** Why the function is not called: then the invocation ends with it. */
  readonly refusal?: GrpcFailure | undefined;
  /** It ends if the function's outcome is unknown, instead of being forgotten or begun again. */
  readonly endsUnknown?: boolean;
}

/** What they run on. */
export interface DurableHost extends CallingHost {
  readonly locks: ObjectLocks;
  /** A call has ended that has queued others. */
  readonly queued: () => void;
  /** Reads and writes with this token see what the call has written. */
  stage(token: HeldToken, call: StagedCall): () => void;
}

/** How it ended. `repeated`: the function ran for another caller, or before. */
export type DurableEnd = (result: Uint8Array | GrpcFailure, repeated: boolean) => void;

/**
 * One invocation that a partition remembers, from the lock of its object to its end: begun where
 * writes are decided, the function called, and the result told there together with what the call
 * has written. Calls that ask for the same invocation meanwhile wait for the same end.
 */
export class DurableRun {
  readonly #host: DurableHost;
  readonly #call: DurableCall;
  readonly #over: DurableEnd;
  #release: ReleaseLock = () => undefined;
  /** It has the object to itself. */
  #alone: { readonly lock: ObjectLock; readonly token: ExclusiveToken } | undefined;
  #unstage: () => void = () => undefined;
  #staged: StagedCall | undefined;

  /** `over` is called once. */
  constructor(host: DurableHost, call: DurableCall, over: DurableEnd) {
    this.#host = host;
    this.#call = call;
    this.#over = over;
  }

  /** Begins with this command as soon as it has the lock of the object. */
  start(first: InvocationCommand): void {
    const { fn, object, shard } = this.#call;
    if (!needsObjectLock(fn) || object === undefined) {
      this.#ask(first, (outcome) => this.#opened(outcome));
      return;
    }
    const refuseLock = (): void => this.#finish(lockConflict(object));
    const by = { headers: this.#call.headers, refuse: refuseLock };
    const begin = (end: ReleaseLock, lock: ObjectLock): void => {
      this.#release = end;
      shard.issueToken(object, (token) => {
        if (token instanceof GrpcFailure) {
          this.#finish(token);
          return;
        }
        this.#alone = { lock, token };
        this.#ask(first, (outcome) => this.#opened(outcome));
      });
    };
    if (this.#host.locks.take(lockNameOf(this.#call), begin, by) === undefined) {
      this.#finish(refuse("OVERLOADED", `too many calls wait for object "${object}"`));
    }
  }

  #ask(command: InvocationCommand, done: (outcome: InvocationOutcome) => void): void {
    const { invocations, object, id } = this.#call;
    const effects = command.kind === "end" ? this.#effects() : undefined;
    invocations.run({ command, place: object ?? id, effects }, (outcome) => {
      if (outcome instanceof GrpcFailure) this.#finish(outcome);
      else done(outcome);
    });
  }

  #effects(): CallEffects | undefined {
    if (this.#alone === undefined) return undefined;
    const writes = this.#staged?.effects ?? [];
    return { writes, token: this.#alone.token, depth: eventDepth(this.#call.headers) };
  }

  #opened(outcome: InvocationOutcome): void {
    const { id } = this.#call;
    switch (outcome.kind) {
      case "begun":
        this.#run(outcome.attempt);
        return;
      case "known":
        this.#known();
        return;
      case "reused":
        this.#finish(keyReused(id));
        return;
      case "queued":
      case "superseded":
      case "done":
        this.#finish(elsewhere(id));
        return;
    }
  }

  /** It has ended meanwhile, or it was queued: then it runs now, for the waiting caller. */
  #known(): void {
    const { invocations, id } = this.#call;
    const known = findInvocation(invocations.reader, id, systemClock.nowMs());
    if (known?.result !== undefined) this.#finish(resultAgain(known.result), true);
    else if (known === undefined) this.#finish(elsewhere(id));
    else {
      const { atMs } = known;
      this.#ask({ kind: "start", id, atMs }, (outcome) => this.#opened(outcome));
    }
  }

  #run(attempt: number): void {
    const { object, bound, fn, id, refusal, collection } = this.#call;
    if (refusal !== undefined) {
      this.#end(attempt, refusal);
      return;
    }
    const method = object === undefined ? Method.INVOKE_FN : Method.INVOKE_OBJ;
    const headers = this.#stage({ ...this.#call.headers, [INVOCATION_HEADER]: id });
    const isWanted = (): boolean =>
      isCurrentAttempt(this.#call.invocations.reader, { id, attempt }, systemClock.nowMs());
    const call = { method, request: this.#request(), headers, timeoutMs: bound, isWanted };
    const { spec } = collection;
    callFunction(this.#host, { call, fn, bound, spec }, (answer, fate) => {
      this.#answered(attempt, answer, fate);
    });
  }

  /** A macro runs as it was when its run was accepted, whichever call resumes it. */
  #request(): Uint8Array {
    const { fn, id, invocations, request } = this.#call;
    if (fn.macro === "") return request;
    const known = findInvocation(invocations.reader, id, systemClock.nowMs());
    return known?.work?.request ?? request;
  }

  #stage(headers: DurableCall["headers"]): DurableCall["headers"] {
    const { object, collection, shard, invocations, fn } = this.#call;
    if (this.#alone === undefined || object === undefined) return headers;
    const { lock, token } = this.#alone;
    const { reader } = invocations;
    this.#staged = new StagedCall({ partition: shard.partition, reader, object });
    const held = { ...token, cls: collection.name, object, staged: true };
    this.#unstage = this.#host.stage(held, this.#staged);
    return lock.begin({ headers, token: renderExclusiveToken(held), fn });
  }

  #answered(attempt: number, answer: Uint8Array | GrpcFailure, fate: CallFate): void {
    this.#unstage();
    const { collection, shard, fn, object, headers, bound, id, endsUnknown } = this.#call;
    const call = { headers, timeoutMs: bound };
    const at = { collection, partition: shard.partition, fn: fn.name, object, call };
    if (isLockConflict(answer)) {
      this.#drop(attempt);
      this.#finish(answer);
      return;
    }
    this.#host.events.ended({ ...at, result: answer }, (unsure) => {
      if (unsure !== undefined) {
        this.#drop(attempt);
        this.#finish(unsure);
      } else if (!(answer instanceof GrpcFailure)) {
        this.#end(attempt, withInvocationId(answer, id));
      } else if (fate === "decided" || (fate === "unknown" && endsUnknown === true)) {
        this.#end(attempt, answer);
      } else {
        this.#drop(attempt);
        this.#finish(answer);
      }
    });
  }

  /** The outcome is unknown: the next call with this id runs it again. */
  #drop(attempt: number): void {
    const { invocations, object, id } = this.#call;
    const command = { kind: "drop" as const, id, attempt };
    // If it is not done the next call begins another attempt.
    invocations.run({ command, place: object ?? id }, () => undefined);
  }

  #end(attempt: number, told: Uint8Array | GrpcFailure): void {
    const { id } = this.#call;
    const queues = this.#staged?.effects.some((one) => one.kind === "mutate" && one.terms?.later);
    this.#ask({ kind: "end", id, attempt, result: resultOf(told) }, ({ kind }) => {
      if (queues === true) this.#host.queued();
      this.#finish(kind === "done" ? told : elsewhere(id));
    });
  }

  #finish(result: Uint8Array | GrpcFailure, repeated = false): void {
    this.#release();
    this.#over(result, repeated);
  }
}

function resultOf(told: Uint8Array | GrpcFailure): InvocationResult {
  if (!(told instanceof GrpcFailure)) return { kind: "answered", response: told };
  const { status: code, code: reason, message } = told;
  return { kind: "failed", code, reason, message };
}

/** The id came with another call before. */
export function keyReused(id: string): GrpcFailure {
  return refuse("KEY_REUSED", `idempotency key "${id}" was already used for another request`);
}

/** This attempt is discarded; a retry gets the result of the valid one. */
function elsewhere(id: string): GrpcFailure {
  return refuse("NO_LEADER", `another member is running invocation "${id}"`);
}
