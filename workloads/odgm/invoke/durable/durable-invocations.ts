import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import { INTERRUPTION_MARK } from "#api/workload/oaas/calls/marks.ts";
import { NOTICES_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import type { HeldToken } from "#workloads/core/grid/call-metadata/index.ts";
import type {
  Invocation,
  InvocationCommand,
  InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import { keyOfId } from "#workloads/core/grid/invocations/index.ts";
import { PING_MS } from "#workloads/platform/functions/index.ts";
import { GrpcFailure, type Responder } from "#workloads/platform/index.ts";

import { ByPartition } from "../../base/by-partition.ts";
import type { Cancel } from "../../base/call.ts";
import { guarded, refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { needsObjectLock } from "../function-call.ts";
import { commitsOnce, MethodRun } from "../method-run.ts";
import type { Run, RunEnd } from "../run.ts";
import { cancelCall, cancelled, type CancelledCall } from "./cancel.ts";
import type { DurableCall, DurableHost, NewDurableCall } from "./durable-call.ts";
import {
  answering,
  findStored,
  keyReused,
  propose,
  refusalOf,
  superseded,
} from "./durable-call.ts";
import { DurableRun } from "./durable-run.ts";
import { acceptCommand, headOf, queueCommand } from "./first-commands.ts";
import { notify, refusalOfInterruption } from "./notices.ts";
import { acceptedResponse, replayResult } from "./results.ts";
import type { RunningAttempt, Stage } from "./stages.ts";
import { maySeal, proposeSeal } from "./stored-seal.ts";

/** An invocation that this member is running, with the callbacks that await its result. */
interface ActiveRun {
  /** The request's fingerprint. Empty if the run was started from the stored record. */
  readonly fingerprint: string;
  readonly fn: string;
  /** When the run was started. Epoch milliseconds. */
  readonly atMs: number;
  readonly run: Pick<Run, "start" | "withdraw"> & Partial<Pick<MethodRun, "withdrawIfUnrun">>;
  readonly waiters: Set<RunEnd>;
}

/**
 * Runs recorded invocations on the leader of their partition, at most one run per invocation id.
 *
 * The stored result alone cannot stop duplicates, because a retry often arrives while the first
 * request still runs, and a method has no record until it ends. So the leader also keeps its runs
 * in memory. A duplicate that arrives during the run waits for the same result, and one that
 * arrives later gets the stored result.
 */
export class DurableInvocations {
  readonly #host: DurableHost;
  /** The runs in progress, by id. `#run` adds an entry and removes it when the run ends. */
  readonly #running = new ByPartition<ActiveRun>();

  constructor(host: DurableHost) {
    this.#host = host;
  }

  /**
   * Handles a synchronous call: responds with the stored result, joins the run in progress, or
   * starts a run. Responds with KEY_REUSED if the id belongs to a different request.
   */
  answer(call: NewDurableCall, stored: Invocation | undefined, respond: Responder): Cancel {
    const host = this.#host;
    const head = headOf(call);
    const running = this.#find(call);
    if ((stored?.fingerprint ?? running?.fingerprint ?? head.fingerprint) !== head.fingerprint) {
      respond.fail(keyReused(call.id));
      return undefined;
    }
    if (stored?.result !== undefined) {
      answering(respond)(replayResult(stored.result), true);
      return undefined;
    }
    const leave = (): void => {
      clearInterval(notice);
      detach?.();
      this.#find(call)?.waiters.delete(waiter);
    };
    const waiter = (result: Uint8Array | GrpcFailure, repeated = false): void => {
      leave();
      answering(respond)(result, repeated);
    };
    const notice = noticeOfBlock(host, call, waiter);
    const detach = needsObjectLock(call.fn)
      ? host.turns.attach(call, call.id, call.headers, waiter)
      : undefined;
    const runOf = (onEnd: RunEnd): ActiveRun["run"] =>
      stored === undefined && commitsOnce(host, call)
        ? new MethodRun(host, call, head, onEnd)
        : new DurableRun(host, call, { ...head, kind: "open", work: undefined }, onEnd);
    if (running === undefined) this.#run(call, head, runOf, waiter);
    else running.waiters.add(waiter);
    // A function that has begun keeps running, so a retry finds its result.
    return () => {
      leave();
      const left = this.#find(call);
      if (left?.waiters.size === 0) left.run.withdrawIfUnrun?.();
    };
  }

  /**
   * Queues an invocation and responds as soon as its record is durable, without waiting for the
   * function. Calls `onAccepted` after a successful response.
   */
  accept(call: NewDurableCall, respond: Responder, onAccepted?: () => void): void {
    const { id } = call;
    const fail = (failure: GrpcFailure): void => respond.fail(failure);
    let command = call.fn.durable ? acceptCommand(call) : queueCommand(call);
    const known = findStored(call);
    const running = this.#find(call);
    if (![command.fingerprint, ""].includes((known ?? running ?? command).fingerprint)) {
      fail(keyReused(id));
      return;
    }
    // A running method has no record yet, and a queued record would make its commit fail.
    if (
      !call.fn.durable &&
      known === undefined &&
      running?.run.withdraw(superseded(id)) === false
    ) {
      running.waiters.add(guarded(() => this.accept(call, respond, onAccepted), fail));
      return;
    }
    // The record of an abandoned synchronous attempt would keep this call out of the queue.
    if (running === undefined && known?.state === "running" && known.work === undefined) {
      const drop = { kind: "drop" as const, id, attempt: known.attempt };
      propose(call, { command: drop }, () => undefined);
      command = { ...command, origin: known.origin };
    }
    const onOutcome = (outcome: InvocationOutcome | GrpcFailure): void => {
      if (outcome instanceof GrpcFailure) throw outcome;
      if (outcome.kind !== "queued" && outcome.kind !== "known") throw refusalOf(call, outcome);
      const stored = findStored(call);
      if (stored === undefined) throw keyReused(id);
      respond.ok([acceptedResponse(keyOfId(id), stored)], { repeated: outcome.kind === "known" });
      onAccepted?.();
    };
    propose(call, { command }, guarded(onOutcome, fail));
  }

  /**
   * Starts an attempt with `first`, a `start` or `accept` command; `onEnd` gets the result.
   * Returns false and does nothing if this member is already running the invocation.
   */
  start(call: DurableCall, first: InvocationCommand, onEnd: RunEnd): boolean {
    if (this.#find(call) !== undefined) return false;
    const fingerprint = "fingerprint" in first ? first.fingerprint : "";
    this.#run(
      call,
      { fingerprint, fn: call.fn.name },
      (ended) => new DurableRun(this.#host, call, first, ended),
      onEnd,
    );
    return true;
  }

  /**
   * Stores `refusal` as the result of a key, and responds with the key's result. Throws
   * LOCK_CONFLICT if the call runs or has recorded steps, because it then continues.
   */
  seal(call: NewDurableCall, refusal: GrpcFailure, respond: Responder): Cancel {
    const { id } = call;
    const head = headOf(call);
    const stored = findStored(call);
    if (stored?.result !== undefined) return this.answer(call, stored, respond);
    const goesOn = refuse("LOCK_CONFLICT", `invocation "${keyOfId(id)}" has begun and goes on`);
    const running = this.#find(call);
    if ((stored ?? running ?? head).fingerprint !== head.fingerprint) throw keyReused(id);
    if (!maySeal(call, stored) || running?.run.withdraw(goesOn) === false) throw goesOn;
    const resultOf = (outcome: InvocationOutcome | GrpcFailure): Uint8Array | GrpcFailure => {
      if (outcome instanceof GrpcFailure) return outcome;
      if (outcome.kind === "reused") return keyReused(id);
      const result = findStored(call)?.result;
      return result === undefined ? goesOn : replayResult(result);
    };
    // The seal counts as the run of its key, so that a late duplicate joins it and runs nothing.
    const runOf = (onEnd: RunEnd): ActiveRun["run"] => {
      const end = (outcome: InvocationOutcome | GrpcFailure): void => {
        onEnd(resultOf(outcome), false);
        this.#host.turns.wake(call);
      };
      const start = (): void =>
        proposeSeal(this.#host, { call, stored, refusal }, guarded(end, end));
      return { start, withdraw: () => false };
    };
    this.#run(call, head, runOf, answering(respond));
    return undefined;
  }

  /**
   * Cancels a pending call; see {@link cancelCall}. The calls that wait behind it then continue.
   */
  async cancel(at: CancelledCall): Promise<InvocationOutcome> {
    const outcome = await cancelCall(this.#host, at);
    if (outcome.kind !== "done") return outcome;
    this.#find(at)?.run.withdraw(cancelled());
    this.#host.turns.wake({ ...at, object: at.call.object });
    return outcome;
  }

  /** Interrupts a pending workflow. A repetition has no effect. Throws for any other call. */
  async interrupt(at: CancelledCall): Promise<InvocationOutcome> {
    const refusal = refusalOfInterruption(at.call);
    if (refusal !== undefined) throw refusal;
    return await notify(this.#host.stages, at, INTERRUPTION_MARK);
  }

  /**
   * Returns the fingerprint of the invocation if this member is running it; empty if the attempt
   * was started from the stored record.
   */
  runningFingerprint(call: RunPlace): string | undefined {
    return this.#find(call)?.fingerprint;
  }

  /** Describes an invocation that this member is running, also one that has no record yet. */
  findRunning(call: RunPlace): Pick<ActiveRun, "fn" | "atMs"> | undefined {
    return this.#find(call);
  }

  /** The attempt of a durable call, while its function runs on this member. */
  findAttempt({ collection, id }: RunPlace, object: string): RunningAttempt | undefined {
    return this.#host.stages.findAttempt(collection.name, object, id);
  }

  /** Returns the stage of the exclusive call with this token, if it runs on this member. */
  findStage(token: HeldToken): Stage | undefined {
    return this.#host.stages.find(token);
  }

  #find(call: RunPlace): ActiveRun | undefined {
    return this.#running.at(call).get(call.id);
  }

  #run(
    call: RunPlace,
    { fingerprint, fn }: Pick<ActiveRun, "fingerprint" | "fn">,
    runOf: (onEnd: RunEnd) => ActiveRun["run"],
    first: RunEnd,
  ): void {
    const waiters = new Set<RunEnd>().add(first);
    const running = this.#running.at(call);
    const run = runOf((result, repeated) => {
      running.delete(call.id);
      for (const waiter of waiters) waiter(result, repeated === true || waiter !== first);
    });
    running.set(call.id, { fingerprint, fn, atMs: memberClock.nowMs(), run, waiters });
    run.start();
  }
}

/**
 * Tells a waiting method that a runner is blocked, so that it does not take a timeout for its own
 * fault. The method asks again under its key, and its call keeps its place meanwhile.
 */
function noticeOfBlock(
  { functions }: DurableHost,
  { fn, headers }: DurableCall,
  waiter: RunEnd,
): NodeJS.Timeout | undefined {
  if (!(NOTICES_HEADER in headers)) return undefined;
  return setInterval(() => {
    if (!functions.isBlocked(fn)) return;
    const details = { crash: { cause: Crash_Cause.BLOCKED } };
    waiter(refuse("FUNCTION_UNAVAILABLE", "a process of the class is blocked", { details }));
  }, PING_MS).unref();
}

type RunPlace = Pick<DurableCall, "collection" | "shard" | "id">;

/** Returns a key that identifies an invocation among all invocations of this member. */
export function runKey({ collection, shard, id }: RunPlace): string {
  return `${collection.name}/${shard.partition}/${id}`;
}
