// The lifecycle of a call on the leader of its partition.
//
// An object must run one exclusive call at a time, and a lock around the function does not achieve
// that. The function runs in another process, which can outlive its call or this leader, so its
// writes need a fence that the store checks. Calls also call each other, so two of them can each
// hold the object that the other waits for. One must then free its object and run again.
//
//   waiting ---> fenced ---> running ---> finished
//      ^-----------+-----------+   a holder appears, the call gives way, or its commit is refused
//
// - Waiting: the call is in the queue of its object (turns/), and can still be withdrawn.
// - Fenced: it has the turn, and gets a lease if it is a method, or else a logged token. Both make
//   all earlier tokens of the object stale.
// - Running: the function is called, and its result is committed. The subclasses differ only here
//   and in when they ask for the fence: method-run.ts, exclusive-run.ts, durable/durable-run.ts.
// - Finished: lease and turn are released, and then the caller gets its one answer.
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { holderOf } from "#workloads/core/grid/invocations/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import type { DataCall } from "../base/call.ts";
import { guarded } from "../base/errors.ts";
import type { ObjectLease, ShardInvocations } from "../shards/invocations.ts";
import type { Holder, TurnPlace } from "./turns/request.ts";
import type { Turn } from "./turns/turn.ts";
import type { Turns } from "./turns/turns.ts";

/** The failure of a call that was withdrawn because no caller waits for it. */
export const CALLER_LEFT = new GrpcFailure(status.CANCELLED, "CANCELLED", "the caller has left");

/** A call, as far as its turn depends on it. */
export interface TurnCall extends TurnPlace {
  readonly fn: CollectionFunction;
  readonly headers: DataCall["headers"];
  /**
   * The id of the call's record, if the call has a key. Callers and functions know only
   * `keyOfId(id)`.
   */
  readonly id?: string | undefined;
  /** How long the call waits for its turn, unless it is stored. */
  readonly waitMs?: number | undefined;
}

/**
 * Receives the result of a run. `repeated` is true if the result comes from a run that an earlier
 * request started.
 */
export type RunEnd = (result: Uint8Array | GrpcFailure, repeated?: boolean) => void;

/** The work of this member on one call, from its wait for the turn until its answer. */
export abstract class Run<Call extends TurnCall = TurnCall> {
  /** The latest turn, and the fence that it has got. They stay readable after their release. */
  turn: Turn | undefined;
  token: ExclusiveToken | undefined;
  lease: ObjectLease | undefined;
  /** How often the call has given way. */
  timesGivenWay = 0;
  protected readonly call: Call;
  readonly #turns: Turns;
  readonly #leavesAtMs: number;
  /** Reset by `finish`, which calls it, and by `abandon`. */
  #onEnd: RunEnd | undefined;
  /** Takes the call out of the object's queue. Set by `start`. */
  #leave: (() => void) | undefined;
  /** True from `start`, from giving way or from stepping back until the turn begins. */
  #isWaiting = false;

  /** `onEnd` is called exactly once, unless the run is abandoned. */
  constructor(turns: Turns, call: Call, onEnd: RunEnd) {
    this.#turns = turns;
    this.call = call;
    this.#onEnd = onEnd;
    this.#leavesAtMs = performance.now() + (call.waitMs ?? Infinity);
  }

  /** Queues the call for a turn, after releasing the one that it has. */
  start(isStored = false): void {
    const { call } = this;
    const { fn, headers, id } = call;
    this.release();
    this.#isWaiting = true;
    this.#leave = this.#turns.take(call, {
      fn,
      headers,
      id,
      isStored,
      waitMs: this.leftMs,
      holder: () => holderAt(call),
      refuse: (failure) => this.refuse(failure),
      hurry: () => this.hurry?.(),
      stepBack: () => this.stepBack?.() === true && (this.#isWaiting = true),
      begin: this.step((turn: Turn) => {
        this.#isWaiting = false;
        this.turn = turn;
        this.token = this.lease = undefined;
        this.begin(turn);
      }),
    });
  }

  /** Ends the run with this failure if it waits for its turn. Otherwise returns false. */
  withdraw(failure: GrpcFailure): boolean {
    if (!this.#isWaiting) return false;
    this.#leave?.();
    this.finish(failure);
    return true;
  }

  /** Called when the only caller has left. A call that has begun goes on, but is not answered. */
  abandon(): void {
    this.#onEnd = undefined;
    this.withdraw(CALLER_LEFT);
  }

  /**
   * Frees the object after the function has failed with this LOCK_CONFLICT. The call either gets
   * another turn, or `pass` gets the failure for its callers, and must finish the run.
   */
  giveWay(conflict: GrpcFailure, pass = (failure: GrpcFailure) => this.finish(failure)): void {
    this.lease?.release();
    this.timesGivenWay += 1;
    this.#isWaiting = true;
    const passed = this.turn === undefined ? conflict : this.turn.giveWay(conflict);
    if (passed === undefined) return;
    this.#isWaiting = false;
    pass(passed);
  }

  /** Frees the object, and then answers. Later calls have no effect. */
  finish(result: Uint8Array | GrpcFailure, repeated = false): void {
    const onEnd = this.#onEnd;
    this.#onEnd = undefined;
    this.#isWaiting = false;
    this.release();
    onEnd?.(result, repeated);
  }

  /** Wraps a callback, so that an exception, as from a damaged record, ends the run. */
  guard<Args extends unknown[]>(run: (...args: Args) => void): (...args: Args) => void {
    return guarded(run, (failure) => this.refuse(failure));
  }

  /** Like {@link guard}, for a callback that gets a value or a failure. A failure ends the run. */
  protected step<Value>(next: (value: Value) => void): (value: Value | GrpcFailure) => void {
    return this.guard((value) => (value instanceof GrpcFailure ? this.refuse(value) : next(value)));
  }

  /** Starts the work of one turn, which ends in `finish`, `giveWay` or `start`. */
  protected abstract begin(turn: Turn): void;

  /** See `TurnRequest.hurry`. */
  protected hurry?(): void;

  /** See `TurnRequest.stepBack`. */
  protected stepBack?(): boolean;

  /** Ends the run with a failure of the platform, which is not a result of the function. */
  protected refuse(failure: GrpcFailure): void {
    this.finish(failure);
  }

  /** Fences a method. A lease costs no command; see {@link ShardInvocations.lease}. */
  protected takeLease(invocations: ShardInvocations, next: (lease: ObjectLease) => void): void {
    const onLease = (lease: ObjectLease): void => {
      this.lease = lease;
      this.token = lease.token;
      next(lease);
    };
    invocations.lease(this.call.object ?? "", this.step(onLease));
  }

  /** Fences any other function, whose writes reach the store on their own. */
  protected takeToken(turn: Turn, next: (token: ExclusiveToken) => void): void {
    const { shard, object = "" } = this.call;
    const onToken = (token: ExclusiveToken): void => {
      this.token = token;
      if (!turn.isOver) next(token);
    };
    shard.issueToken(object, this.step(onToken), () => !turn.isOver);
  }

  /**
   * Whether an ordinary call must give up its turn. A new leader can give out a turn before it has
   * applied the holder's record, so a call checks again when it has its fence.
   */
  protected get isKeptOut(): boolean {
    const holder = this.turn && holderAt(this.call);
    return holder !== undefined && holder.id !== this.turn?.admittedBy;
  }

  /** The time until the caller's deadline. */
  protected get leftMs(): number {
    return this.#leavesAtMs - performance.now();
  }

  /** Lets the next call of the object begin. */
  protected release(): void {
    this.lease?.release();
    this.turn?.end();
  }
}

/**
 * The durable call that holds the object. Committed records suffice, because a turn that changes
 * the holder lasts until that change is committed.
 */
export function holderAt({ shard: { invocations }, object }: TurnPlace): Holder | undefined {
  if (invocations === undefined || object === undefined) return undefined;
  const holder = holderOf(invocations.reader, object);
  return holder && { id: holder.id, fn: holder.call.fn };
}
