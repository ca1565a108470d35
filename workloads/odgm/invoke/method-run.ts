import { MIGRATE_FUNCTION } from "#api/workload/oaas/classes/indexes.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import type { InvocationHead, InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import { keyOfId } from "#workloads/core/grid/invocations/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import type { Cancel } from "../base/call.ts";
import type { ObjectLease } from "../shards/invocations.ts";
import { effectsOutdated, storageFull } from "../shards/invocations.ts";
import { guarded, isKeptOut, takeTurn } from "./admission.ts";
import { CallNotes } from "./call-notes.ts";
import type { DurableEnd, DurableHost, LedCall, Run } from "./durable/durable-call.ts";
import {
  endCommands,
  findStored,
  jobOf,
  keyReused,
  respondWith,
  superseded,
} from "./durable/durable-call.ts";
import { isFault } from "./durable/ordinary-attempt.ts";
import { replayResult, toStoredResult, withInvocationId } from "./durable/results.ts";
import type { Stage } from "./durable/stages.ts";
import type { CallFate } from "./function-call.ts";
import { callFunction, isMethod } from "./function-call.ts";
import { termsOf } from "./function-headers.ts";
import { Pipeline } from "./pipeline.ts";
import { stateAway } from "./runner-call.ts";
import { isLockConflict } from "./turns/chain.ts";
import type { Turn } from "./turns/turn.ts";

/**
 * The maximum number of runs of one call. A direct write fails the commits of all calls that are
 * pipelined behind it.
 */
const RUNS_MAX = 16;
const CALLER_LEFT = new GrpcFailure(status.CANCELLED, "CANCELLED", "the caller has left");

/** Whether a synchronous call that has no record yet takes a {@link MethodRun}. */
export function commitsOnce(
  host: DurableHost,
  { fn, invocations }: Pick<LedCall, "fn" | "invocations">,
): boolean {
  // Calls that share a turn can outlast it, and an output object is written before the commit.
  const isAlone = fn.concurrency === "Exclusive" && fn.outputClass === "";
  return (
    isAlone && !fn.durable && !fn.stateless && isMethod(host, fn) && invocations.hasCallFormat()
  );
}

/** Runs a call without a key. If its caller leaves, a method that has begun still commits. */
export function runUnkeyed(host: DurableHost, call: LedCall, respond: Responder): Cancel {
  let hasLeft = false;
  const run = new MethodRun(host, call, undefined, (result) => {
    if (!hasLeft) respondWith(respond, result, false);
  });
  run.start();
  return () => {
    hasLeft = true;
    run.withdraw(CALLER_LEFT);
  };
}

function silenced(write: ObjectWrite): ObjectWrite {
  return write.kind === "mutate" ? { ...write, terms: { ...write.terms, isSilent: true } } : write;
}

/** The turn, lease and stage of one run of the method. */
interface Running {
  readonly turn: Turn;
  readonly lease: ObjectLease;
  readonly stage: Stage;
  readonly pipeline: Pipeline;
}

/**
 * A call of a method, with or without a key, in one commit:
 *
 *   1. Take the object's turn and a lease, which cost no command.
 *   2. Call the runner on the state that earlier calls have proposed. Its writes are staged.
 *   3. Propose `finish` with the writes, the triggers and the keyed result, and end the turn.
 *   4. Answer when that is committed. Errors wait too, because they can show proposed state.
 *
 * A run whose commit is refused starts again if it has had no effects.
 */
export class MethodRun implements Run {
  readonly #host: DurableHost;
  readonly #call: LedCall;
  readonly #head: (InvocationHead & { readonly id: string }) | undefined;
  readonly #notes: CallNotes;
  readonly #leavesAtMs: number;
  /** Reset by `#finish`, which calls it. */
  #onEnd: DurableEnd | undefined;
  /** Takes the call out of the object's queue. Set by `start`. */
  #leave: (() => void) | undefined;
  /** True from `start` or from giving way until the turn begins. */
  #isWaiting = false;
  /** The turn and lease of the latest run. `#release` ends them. */
  #turn: Turn | undefined;
  #lease: ObjectLease | undefined;
  #runs = 0;
  /** Set when a run gives way. A new chain would then repeat the run's nested calls. */
  #hasGivenWay = false;

  /** `head` is undefined for a call without a key. */
  constructor(
    host: DurableHost,
    call: LedCall,
    head: (InvocationHead & { readonly id: string }) | undefined,
    onEnd: DurableEnd,
  ) {
    this.#host = host;
    this.#call = call;
    this.#head = head;
    this.#notes = new CallNotes(call.invocations, head);
    this.#onEnd = onEnd;
    this.#leavesAtMs = performance.now() + (call.waitMs ?? Infinity);
  }

  /** Queues the call for its turn. */
  start(): void {
    this.#runs += 1;
    this.#isWaiting = true;
    const waitMs = this.#leavesAtMs - performance.now();
    const begin = (turn: Turn): void => this.#begin(turn);
    this.#leave = takeTurn(this.#host.turns, this.#call, { begin, refuse: this.#refuse, waitMs });
  }

  withdraw(failure: GrpcFailure): boolean {
    if (!this.#isWaiting) return false;
    this.#leave?.();
    this.#finish(failure);
    return true;
  }

  #begin(turn: Turn): void {
    const { invocations, object = "" } = this.#call;
    this.#isWaiting = false;
    this.#turn = turn;
    let hasWaited = false;
    const onLease = (lease: ObjectLease | GrpcFailure): void => {
      if (lease instanceof GrpcFailure) throw lease;
      this.#lease = lease;
      if (hasWaited && isKeptOut(this.#call, turn)) {
        this.#release();
        this.start();
      } else if (this.#head === undefined) this.#callMethod(turn, lease);
      else if (!this.#replay()) this.#admitKeyed(() => this.#callMethod(turn, lease));
    };
    invocations.lease(object, guarded(onLease, this.#refuse));
    hasWaited = true;
  }

  /**
   * A full partition refuses the call before it runs, because by its commit the call may have had
   * effects.
   */
  #admitKeyed(run: () => void): void {
    if (this.#call.shard.hasRoom === false) throw storageFull();
    const onChecked = (failure?: GrpcFailure): void => (failure ? this.#finish(failure) : run());
    this.#host.queue.checkOwner(this.#call, guarded(onChecked, this.#refuse));
  }

  /** Ends the call if its key has a record, which a new leader may have applied meanwhile. */
  #replay(): boolean {
    const head = this.#head;
    const stored = head && findStored({ invocations: this.#call.invocations, id: head.id });
    if (head === undefined || stored === undefined) return false;
    if (stored.fingerprint !== head.fingerprint) this.#finish(keyReused(head.id));
    else if (stored.result === undefined) this.#finish(superseded(head.id));
    else this.#finish(replayResult(stored.result), true);
    return true;
  }

  #callMethod(turn: Turn, lease: ObjectLease): void {
    const host = this.#host;
    const call = this.#call;
    const pipeline = new Pipeline(lease, call.fn);
    const notes = this.#notes;
    const terms = termsOf(call.collection.spec, call.headers, notes.term);
    const stage = host.stages.open(call, {
      token: lease.token,
      reader: lease.reader,
      pipeline,
      notes,
    });
    const job = jobOf(call, turn.headers(call.headers, stage.tokenText), { pipeline, terms });
    const onEnd = (answer: Uint8Array | GrpcFailure, fate: CallFate): void => {
      stage.close();
      if (isLockConflict(answer)) this.#giveWay(turn, answer);
      else this.#commit({ turn, lease, stage, pipeline }, answer, fate);
    };
    callFunction(host, job, guarded(onEnd, this.#refuse));
  }

  #giveWay(turn: Turn, conflict: GrpcFailure): void {
    this.#lease?.release();
    this.#isWaiting = this.#hasGivenWay = true;
    const passed = turn.giveWay(conflict);
    if (passed !== undefined) this.#finish(passed);
  }

  #commit(
    { turn, lease, stage, pipeline }: Running,
    answer: Uint8Array | GrpcFailure,
    fate: CallFate,
  ): void {
    const call = this.#call;
    const head = this.#head;
    const hasFailed = answer instanceof GrpcFailure;
    // The result of a send has no reader, so its sender must be able to repeat it.
    const isOutrun =
      stage.staged.isOutdated && isFault(answer) && (head?.origin ?? "client") !== "client";
    const isDecided = !isOutrun && (!hasFailed || fate === "decided");
    const named =
      head === undefined || hasFailed ? answer : withInvocationId(answer, keyOfId(head.id));
    const result = isOutrun ? effectsOutdated() : named;
    const keyed = head && isDecided ? { ...head, result: toStoredResult(result) } : undefined;
    // A runner can fail after it has staged a large write, or the first half of a deletion.
    const staged = isFault(answer) ? [] : stage.staged.effects;
    const writes = call.fn.name === MIGRATE_FUNCTION ? staged.map(silenced) : staged;
    const outbox = isOutrun ? [] : endCommands(this.#host, call, answer);
    if (!keyed && writes.length + outbox.length === 0 && pipeline.isConfirmed && !isFault(answer)) {
      this.#finish(result);
      return;
    }
    const command = { kind: "finish" as const, keyed, admittedBy: turn.admittedBy };
    const effects = { writes, token: lease.token, depth: eventDepth(call.headers) };
    const onOutcome = (outcome: InvocationOutcome | GrpcFailure): void => {
      if (outcome instanceof GrpcFailure) this.#onRefused(outcome, pipeline);
      else if (outcome.kind === "done") this.#finish(result);
      else if (!this.#replay()) this.#onRefused(superseded(head?.id ?? call.fn.name), pipeline);
    };
    call.invocations.run(
      { command, place: call.object ?? "", effects, outbox },
      guarded(onOutcome, this.#refuse),
    );
    lease.release();
    turn.end();
  }

  #onRefused(failure: GrpcFailure, { isRepeatable }: Pipeline): void {
    const isOutdated = failure.code === "VERSION_MISMATCH" || failure.code === "TOKEN_STALE";
    if (isOutdated && isRepeatable && this.#runs < RUNS_MAX) {
      this.#release();
      this.start();
    } else
      this.#refuse(failure.code === "TOKEN_STALE" ? stateAway(failure) : failure, !isRepeatable);
  }

  /** A call without a key that has had effects must not get a failure that invites a retry. */
  readonly #refuse = (failure: GrpcFailure, hasEffects = false): void => {
    const { code } = failure;
    const invitesRetry =
      isNotDone(code) || code === "WRONG_PARTITION" || failure.status === status.UNAVAILABLE;
    const isUnsafe = this.#head === undefined && (hasEffects || this.#hasGivenWay);
    this.#finish(
      invitesRetry && isUnsafe && code !== "FUNCTION_UNAVAILABLE" ? stateAway(failure) : failure,
    );
  };

  #release(): void {
    this.#lease?.release();
    this.#turn?.end();
  }

  #finish(result: Uint8Array | GrpcFailure, repeated = false): void {
    const onEnd = this.#onEnd;
    this.#onEnd = undefined;
    this.#isWaiting = false;
    this.#release();
    onEnd?.(result, repeated);
  }
}
