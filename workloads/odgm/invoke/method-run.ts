import { MIGRATE_FUNCTION } from "#api/workload/oaas/classes/indexes.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import type { InvocationHead, InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import { keyOfId, type KeyedResult } from "#workloads/core/grid/invocations/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { isNested } from "#workloads/core/grid/turns/index.ts";
import type { Ticket } from "#workloads/platform/functions/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import { checkNotErased, erased } from "../shards/erasure.ts";
import { effectsOutdated, storageFull, type ObjectLease } from "../shards/invocations.ts";
import { CallNotes } from "./call-notes.ts";
import { keyTermsOf, notesHeadOf } from "./durable/call-keys.ts";
import type { DurableHost, LedCall } from "./durable/durable-call.ts";
import { endCommands, findStored, jobOf, keyReused, superseded } from "./durable/durable-call.ts";
import { isFault, isOutrun } from "./durable/ordinary-attempt.ts";
import { replayResult, toStoredResult, withInvocationId } from "./durable/results.ts";
import type { Stage } from "./durable/stages.ts";
import { callFunction, isMethod, type CallFate } from "./function-call.ts";
import { termsOf } from "./function-headers.ts";
import { Pipeline } from "./pipeline.ts";
import { CALLER_LEFT, Run, type RunEnd } from "./run.ts";
import { stateAway } from "./runner-call.ts";
import { isLockConflict } from "./turns/chain.ts";
import type { Turn } from "./turns/turn.ts";

/**
 * The maximum number of runs of one call. A direct write fails the commits of all calls that are
 * pipelined behind it.
 */
const RUNS_MAX = 16;

type Head = InvocationHead & { readonly id: string };

/** Whether the object of an exclusive call is fenced by a lease, and not by a logged token. */
export function isLeased(
  host: DurableHost,
  { fn, invocations }: Pick<LedCall, "fn" | "invocations">,
): boolean {
  return isMethod(host, fn) && invocations.format.has("leases");
}

/** Whether a synchronous call that has no record yet takes a {@link MethodRun}. */
export function commitsOnce(host: DurableHost, call: Pick<LedCall, "fn" | "invocations">): boolean {
  const { concurrency, outputClass, durable, stateless } = call.fn;
  // Calls that share a turn can outlast it, and an output object is written before the commit.
  const isAlone = concurrency === "Exclusive" && outputClass === "";
  return isAlone && !durable && !stateless && isLeased(host, call);
}

function keyedResultOf(head: Head, result: KeyedResult["result"]): KeyedResult {
  const { id, fingerprint, slot, fn, object, ttlMs, origin, owner } = head;
  return { id, fingerprint, slot, fn, object, ttlMs, origin, owner, result };
}

function silenced(write: ObjectWrite): ObjectWrite {
  return write.kind === "mutate" ? { ...write, terms: { ...write.terms, isSilent: true } } : write;
}

/**
 * A call of a method, with or without a key, in one commit.
 *
 * Logging a start, a token, the writes and the result one after the other would cost four syncs,
 * and keep the object waiting for all of them. So nothing is logged before the method runs, and the
 * next call begins on the state that this one has only proposed:
 *
 *   1. Take the object's turn and a lease, which cost no command.
 *   2. Call the runner on the state that earlier calls have proposed. Its writes are staged.
 *   3. Propose `finish` with the writes, the triggers and the keyed result, and end the turn.
 *   4. Answer when that is committed. Errors wait too, because they can show proposed state.
 *
 * A run whose commit is refused starts again if it has had no effects.
 */
export class MethodRun extends Run<LedCall> {
  readonly #host: DurableHost;
  readonly #head: Head | undefined;
  readonly #notes: CallNotes;
  /** How often the call was queued, apart from giving way. */
  #runs = 0;
  readonly #ticket: Ticket = { sinceMs: performance.now(), isQueued: false };
  /** The latest call of the runner. Set by `#callMethod`. */
  #sent: { readonly stage: Stage; readonly cancel: () => void } | undefined;

  /** `head` is undefined for a call without a key. */
  constructor(host: DurableHost, call: LedCall, head: Head | undefined, onEnd: RunEnd) {
    super(host.turns, call, onEnd);
    this.#host = host;
    this.#head = head;
    this.#notes = new CallNotes(call.invocations, head && notesHeadOf(call, head));
  }

  override start(): void {
    this.#runs += 1;
    super.start();
  }

  /** A call that has its turn can still be withdrawn while it waits for the runner's window. */
  override withdraw(failure: GrpcFailure): boolean {
    if (!this.#ticket.isQueued) return super.withdraw(failure);
    this.#sent?.cancel();
    this.#sent?.stage.close();
    this.finish(failure);
    return true;
  }

  /**
   * Called when the last caller of a key has left. A call that has not run has no record, so it is
   * withdrawn and a retry starts it again. One that may have had effects goes on to its commit.
   */
  withdrawIfUnrun(): void {
    if (!this.#mayHaveRun && !isNested(this.call.headers)) this.withdraw(CALLER_LEFT);
  }

  get #mayHaveRun(): boolean {
    return this.#runs > 1 || this.timesGivenWay > 0;
  }

  /** An old call may wait long for the window, and must not keep other objects waiting too. */
  protected override hurry(): void {
    this.#ticket.hurry?.();
  }

  protected override stepBack(): boolean {
    if (!this.#ticket.isQueued || this.#ticket.stepBack?.() !== true) return false;
    this.#sent?.cancel();
    this.#sent?.stage.close();
    this.lease?.release();
    return true;
  }

  protected begin(turn: Turn): void {
    const { call } = this;
    let hasWaited = false;
    this.takeLease(call.invocations, (lease) => {
      checkNotErased(call, call.object, this.#head?.id);
      const run = (): void => this.#callMethod(turn, lease);
      if (hasWaited && this.isKeptOut) this.start();
      else if (this.#head === undefined) run();
      else if (!this.#replay()) {
        // By its commit the call may have had effects, so a full partition refuses it here.
        if (call.shard.hasRoom === false) throw storageFull();
        this.#host.queue.checkOwner(call, this.step(run));
      }
    });
    hasWaited = true;
  }

  /**
   * A call without a key that has had effects must not get a failure that invites a retry. Giving
   * way counts as an effect, because a retry would repeat the nested calls in a new chain.
   * No call with effects gets ERASED, after which its caller may compensate.
   */
  protected override refuse(failure: GrpcFailure, hasEffects = false): void {
    const { code } = failure;
    const hasActed = hasEffects || this.timesGivenWay > 0;
    if (code === "ERASED" && hasActed) return this.finish(erased("RESULT_ERASED"));
    const invitesRetry =
      isNotDone(code) || code === "WRONG_PARTITION" || failure.status === status.UNAVAILABLE;
    const isUnsafe = this.#head === undefined && hasActed;
    this.finish(
      invitesRetry && isUnsafe && code !== "FUNCTION_UNAVAILABLE" ? stateAway(failure) : failure,
    );
  }

  /** Ends the call if its key has a record, which a new leader may have applied meanwhile. */
  #replay(): boolean {
    const head = this.#head;
    const { invocations, otherId } = this.call;
    const find = (id?: string) => (id === undefined ? undefined : findStored({ invocations, id }));
    const stored = find(head?.id) ?? find(otherId);
    if (head === undefined || stored === undefined) return false;
    if (stored.fingerprint !== head.fingerprint) this.finish(keyReused(head.id));
    else if (stored.result === undefined) this.finish(superseded(head.id));
    else this.finish(replayResult(stored.result), true);
    return true;
  }

  #callMethod(turn: Turn, lease: ObjectLease): void {
    const host = this.#host;
    const { call } = this;
    const pipeline = new Pipeline(lease, call.fn);
    const notes = this.#notes;
    const terms = {
      ...termsOf(call.collection.spec, call.headers, notes.term),
      ...keyTermsOf(call),
    };
    const stage = host.stages.open(call, {
      token: lease.token,
      reader: lease.reader,
      pipeline,
      notes,
    });
    const headers = turn.headers(call.headers, stage.tokenText);
    const run = { at: call, staged: stage.staged, pipeline };
    const job = jobOf(call, headers, { run, terms, ticket: this.#ticket });
    const onEnd = (answer: Uint8Array | GrpcFailure, fate: CallFate): void => {
      stage.close();
      if (isLockConflict(answer)) this.giveWay(answer);
      else this.#commit(stage, pipeline, answer, fate);
    };
    this.#sent = { stage, cancel: callFunction(host, job, this.guard(onEnd)) };
    if (this.#mayHaveRun) this.hurry();
  }

  #commit(
    stage: Stage,
    pipeline: Pipeline,
    answer: Uint8Array | GrpcFailure,
    fate: CallFate,
  ): void {
    const { call } = this;
    const head = this.#head;
    const hasFailed = answer instanceof GrpcFailure;
    const isLost = isOutrun(stage, answer, head?.origin);
    const isDecided = !isLost && (!hasFailed || fate === "decided");
    const named =
      head === undefined || hasFailed ? answer : withInvocationId(answer, keyOfId(head.id));
    const result = isLost ? effectsOutdated() : named;
    const keyed = head && isDecided ? keyedResultOf(head, toStoredResult(result)) : undefined;
    // A runner can fail after it has staged a large write, or the first half of a deletion.
    const staged = isFault(answer) ? [] : stage.staged.effects;
    const writes = call.fn.name === MIGRATE_FUNCTION ? staged.map(silenced) : staged;
    const outbox = isLost ? [] : endCommands(this.#host, call, answer);
    if (!keyed && writes.length + outbox.length === 0 && pipeline.isConfirmed && !isFault(answer)) {
      this.finish(result);
      return;
    }
    const command = { kind: "finish" as const, keyed, admittedBy: this.turn?.admittedBy };
    const effects = { writes, token: stage.token, depth: eventDepth(call.headers) };
    const onOutcome = (outcome: InvocationOutcome | GrpcFailure): void => {
      if (outcome instanceof GrpcFailure) this.#onRefused(outcome, pipeline);
      else if (outcome.kind === "done") this.finish(result);
      else if (!this.#replay()) this.#onRefused(superseded(head?.id ?? call.fn.name), pipeline);
    };
    call.invocations.run(
      { command, place: call.object ?? "", effects, outbox },
      this.guard(onOutcome),
    );
    this.release();
  }

  #onRefused(failure: GrpcFailure, { isRepeatable }: Pipeline): void {
    const isOutdated = failure.code === "VERSION_MISMATCH" || failure.code === "TOKEN_STALE";
    if (isOutdated && isRepeatable && this.#runs < RUNS_MAX) this.start();
    else this.refuse(failure.code === "TOKEN_STALE" ? stateAway(failure) : failure, !isRepeatable);
  }
}
