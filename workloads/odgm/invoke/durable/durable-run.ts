import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type {
  InvocationCommand,
  InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import { queuedRequestOf, SEND_FUNCTION } from "#workloads/core/grid/invocations/index.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { ObjectLease } from "../../shards/invocations.ts";
import { guarded, isKeptOut, takeTurn } from "../admission.ts";
import { isMethod, needsObjectLock } from "../function-call.ts";
import type { Turn } from "../turns/turn.ts";
import { cancelCall, cancelled, isBeingCancelled } from "./cancel.ts";
import { DurableAttempt } from "./durable-attempt.ts";
import type { DurableCall, DurableEnd, DurableHost, Run } from "./durable-call.ts";
import { findStored, keyReused, superseded, tooManyWorkflows } from "./durable-call.ts";
import type { BegunAttempt } from "./ordinary-attempt.ts";
import { dropAttempt, runOrdinaryAttempt } from "./ordinary-attempt.ts";
import { replayResult } from "./results.ts";

/**
 * A run whose start is logged: that of a stored call, or of a keyed call of a function that is not
 * a method. It goes through these steps:
 *
 *   1. If the function is exclusive, take the object's turn.
 *   2. If the call has no record, check that its owner may still repeat it.
 *   3. Commit an `open`, `accept` or `start` command, which assigns the attempt number.
 *   4. Run the attempt (ordinary-attempt.ts, durable-attempt.ts), which commits its end.
 *
 * A method leases its object after step 3, and any other exclusive function gets a logged token
 * before it. An attempt that gives way returns to step 1. Every other path ends in `#finish`.
 */
export class DurableRun implements Run {
  readonly #host: DurableHost;
  readonly #call: DurableCall;
  /** The command that begins the next attempt. `#onBegun` replaces an `accept` with a `start`. */
  #first: InvocationCommand;
  /** Reset by `#finish`, which calls it. */
  #onEnd: DurableEnd | undefined;
  /** Takes the call out of the object's queue. Set by `start`. */
  #leave: (() => void) | undefined;
  /** True from `start` or from giving way until the turn begins. */
  #isWaiting = false;
  /** The latest attempt's turn, lease and token. Undefined unless the function is exclusive. */
  #turn: Turn | undefined;
  #lease: ObjectLease | undefined;
  #token: ExclusiveToken | undefined;
  /** How often the run has given way. */
  #restarts = 0;

  /** `onEnd` is called exactly once, with the result or the failure of the run. */
  constructor(host: DurableHost, call: DurableCall, first: InvocationCommand, onEnd: DurableEnd) {
    this.#host = host;
    this.#call = call;
    this.#first = first;
    this.#onEnd = onEnd;
  }

  start(): void {
    const call = this.#call;
    if (!needsObjectLock(call.fn) || call.object === undefined) {
      guarded(() => this.#open(), this.#finish)();
      return;
    }
    this.#isWaiting = true;
    const isStored = this.#first.kind === "start";
    const begin = (turn: Turn): void => this.#begin(turn);
    this.#leave = takeTurn(this.#host.turns, call, {
      begin,
      refuse: this.#finish,
      isStored,
      waitMs: call.waitMs,
    });
  }

  withdraw(failure: GrpcFailure): boolean {
    if (!this.#isWaiting) return false;
    this.#leave?.();
    this.#finish(failure);
    return true;
  }

  #begin(turn: Turn): void {
    const { fn, object = "", shard, invocations } = this.#call;
    this.#isWaiting = false;
    this.#turn = turn;
    this.#token = this.#lease = undefined;
    if (isMethod(this.#host, fn) && invocations.hasCallFormat()) {
      this.#open();
      return;
    }
    const onToken = (token: ExclusiveToken): void => {
      this.#token = token;
      this.#open();
    };
    shard.issueToken(object, this.#then(onToken), () => !turn.isOver);
  }

  #open(): void {
    const call = this.#call;
    const stored = findStored(call);
    if (stored !== undefined && isBeingCancelled(stored)) {
      const done = this.#then(() => this.#finish(cancelled()));
      cancelCall(this.#host, { ...call, call: stored }).then(done, done);
    } else if (stored !== undefined || this.#first.kind === "start") this.#propose(this.#first);
    else
      this.#host.queue.checkOwner(call, (failure) =>
        this.#then(() => this.#propose(this.#first))(failure),
      );
  }

  #propose(first: InvocationCommand): void {
    const { invocations, object, id } = this.#call;
    const mayHold = first.kind === "accept" || first.kind === "start";
    const command = mayHold ? { ...first, admittedBy: this.#turn?.admittedBy } : first;
    invocations.run(
      { command, place: object ?? id },
      this.#then((outcome: InvocationOutcome) => this.#onOpened(outcome)),
    );
  }

  #onOpened(outcome: InvocationOutcome): void {
    const { id, invocations, object = "" } = this.#call;
    if (outcome.kind === "known") this.#resumeExisting();
    else if (outcome.kind === "reused") this.#finish(keyReused(id));
    else if (outcome.kind === "workflows-full") this.#finish(tooManyWorkflows(this.#call));
    else if (outcome.kind !== "begun") this.#finish(superseded(id));
    else if (this.#turn === undefined || this.#token !== undefined) this.#onBegun(outcome.attempt);
    else {
      const onLease = (lease: ObjectLease): void => {
        this.#lease = lease;
        this.#token = lease.token;
        this.#onBegun(outcome.attempt);
      };
      invocations.lease(object, this.#then(onLease));
    }
  }

  /**
   * Handles a first command that found an existing record. Replays the result if the invocation has
   * ended. Otherwise the invocation is in the queue, and is started now for the waiting caller.
   */
  #resumeExisting(): void {
    const { id } = this.#call;
    const stored = findStored(this.#call);
    if (stored?.result !== undefined) this.#finish(replayResult(stored.result), true);
    else if (stored === undefined || isBeingCancelled(stored)) this.#finish(superseded(id));
    else this.#propose({ kind: "start", id, atMs: stored.atMs });
  }

  #onBegun(attempt: number): void {
    const call = this.#call;
    const stored = findStored(call);
    const queued = stored && queuedRequestOf(stored);
    // A write may have replaced this send or alarm since the queue read it. The state machine
    // cannot refuse that `start`, because replicas of older releases apply it.
    if (
      call.fn.name === SEND_FUNCTION &&
      (!queued || Buffer.compare(queued.request, call.request) !== 0)
    ) {
      this.#finish(EMPTY_RESPONSE);
      return;
    }
    if (stored?.state !== "running" || stored.attempt !== attempt) throw superseded(call.id);
    const turn = this.#turn;
    const begun: BegunAttempt = {
      host: this.#host,
      call,
      stored,
      exclusive: turn &&
        this.#token && { turn, token: this.#token, isLeased: this.#lease !== undefined },
      isFromQueue: this.#first.kind === "start",
      restarts: this.#restarts,
      giveWay: (conflict) => this.#giveWay(conflict),
      finish: this.#finish,
    };
    if (call.fn.durable && stored.durable !== undefined) {
      this.#first = { kind: "start", id: call.id, atMs: stored.atMs };
      new DurableAttempt(begun, stored.durable).start();
    } else if (turn !== undefined && isKeptOut(call, turn)) {
      dropAttempt(begun);
      this.#finish(superseded(call.id));
    } else runOrdinaryAttempt(begun);
  }

  #giveWay(conflict: GrpcFailure): GrpcFailure | undefined {
    if (this.#turn === undefined) return conflict;
    this.#lease?.release();
    this.#restarts += 1;
    this.#isWaiting = true;
    const passed = this.#turn.giveWay(conflict);
    if (passed !== undefined) this.#isWaiting = false;
    return passed;
  }

  /** Returns a callback that passes its value to `next`, or ends the run on a failure. */
  #then<Value>(next: (value: Value) => void): (value: Value | GrpcFailure) => void {
    return guarded(
      (value) => (value instanceof GrpcFailure ? this.#finish(value) : next(value)),
      this.#finish,
    );
  }

  readonly #finish = (result: Uint8Array | GrpcFailure, repeated = false): void => {
    const onEnd = this.#onEnd;
    this.#onEnd = undefined;
    this.#isWaiting = false;
    this.#lease?.release();
    this.#turn?.end();
    onEnd?.(result, repeated);
  };
}
