import type { CancelTimer } from "#api/base/index.ts";
import { lockNames } from "#workloads/core/grid/demand/index.ts";
import type { Invocation, InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import { findInvocation } from "#workloads/core/grid/invocations/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import type { Cancel } from "../../base/call.ts";
import { refuse, toFailure } from "../../base/errors.ts";
import type { Time } from "../../base/timers.ts";
import type { ObjectLocks } from "../object-locks.ts";
import { lockNameOf } from "../object-locks.ts";
import type { DurableInvocations, NewDurableCall } from "./durable-invocations.ts";
import { acceptCommand, runKey } from "./durable-invocations.ts";
import type { DurableCall, DurableEnd } from "./durable-run.ts";
import { keyReused } from "./durable-run.ts";
import { stillRunning } from "./method-answers.ts";
import { replayResult } from "./results.ts";

/** Interval at which waiting callers are checked for a lost leadership or a moved slot. */
const CHECK_MS = 250;
/** A caller is answered this share of its timeout before its deadline, within these bounds. */
const MARGIN = { share: 0.1, minMs: 50, maxMs: 1_000 };

/** The parts of the member that {@link DurableMethods} depends on. */
export interface MethodsHost {
  readonly durable: DurableInvocations;
  readonly locks: ObjectLocks;
  readonly time: Time;
}

/** A caller that waits for the final result of a durable call. */
interface Waiter {
  readonly call: DurableCall;
  readonly fingerprint: string;
  readonly respond: Responder;
  /** True if an earlier request has started the call. */
  readonly repeated: boolean;
  readonly stopTimer: CancelTimer;
}

/**
 * Calls of functions that are declared durable, on the leader of their partition. Each call is
 * stored before it starts. Its callers wait for the final result across attempts, which the queue
 * starts after the first.
 */
export class DurableMethods {
  readonly #host: MethodsHost;
  /** The waiting callers by `runKey`. `#wait` adds one, and `#leave` removes it and empty sets. */
  readonly #waiters = new Map<string, Set<Waiter>>();
  readonly #stopChecking: CancelTimer;

  constructor(host: MethodsHost) {
    this.#host = host;
    this.#stopChecking = host.time.timers.every(CHECK_MS, () => {
      for (const name of this.#waiters.keys()) this.#check(name);
    });
  }

  /** Sends the waiting callers away, so that they ask the next leader. */
  close(): void {
    this.#stopChecking();
    for (const waiters of this.#waiters.values()) {
      for (const waiter of waiters) this.#answer(waiter, continuesElsewhere(waiter.call));
    }
  }

  /**
   * Stores and starts the call unless it is known, and responds with its final result. Responds
   * with {@link stillRunning} shortly before `timeoutMs` have passed. Throws if the object is not
   * served here, or if the id belongs to another request.
   */
  answer(call: NewDurableCall, timeoutMs: number, respond: Responder): Cancel {
    const { durable, locks } = this.#host;
    const elsewhere = call.collection.refusalAt(call.shard, call.object ?? "");
    if (elsewhere !== undefined) throw elsewhere;
    const command = acceptCommand(call);
    const { fingerprint } = command;
    const stored = this.#find(call);
    const running = durable.runningFingerprint(call);
    const known = stored?.fingerprint ?? running;
    if (known !== undefined && known !== fingerprint) throw keyReused(call.id);
    const repeated = known !== undefined;
    const waiter = this.#wait({ call, fingerprint, respond, repeated }, timeoutMs);
    // A nested call must meet the deadlock check of the lock before anything is stored.
    const takesLockFirst =
      locks.current(lockNameOf(call)) === undefined || lockNames(call.headers).length > 0;
    if ((stored?.result ?? stored?.durable ?? running) !== undefined) this.#check(runKey(call));
    else if (takesLockFirst) this.start(call, { ...command, begins: true }, () => undefined);
    else this.#storeThenStart(waiter, command);
    return () => this.#leave(waiter);
  }

  /**
   * Starts an attempt with this command, and passes a final result to the waiting callers. Returns
   * false and does nothing if this member is already running the call.
   */
  start(call: DurableCall, first: InvocationCommand, onEnd: DurableEnd): boolean {
    return this.#host.durable.start(call, first, (result, repeated) => {
      this.#check(runKey(call), { result, repeated });
      onEnd(result, repeated);
    });
  }

  /** Stores a call whose object is busy, so that it is safe while it waits for the lock. */
  #storeThenStart(waiter: Waiter, command: InvocationCommand): void {
    const { call } = waiter;
    const { invocations, id, object = "" } = call;
    invocations.run({ command, place: object }, (outcome) => {
      if (outcome instanceof GrpcFailure) this.#answer(waiter, outcome);
      else if (outcome.kind !== "queued") this.#check(runKey(call));
      else this.start(call, { kind: "start", id, atMs: 0 }, () => undefined);
    });
  }

  #wait(caller: Omit<Waiter, "stopTimer">, timeoutMs: number): Waiter {
    const { share, minMs, maxMs } = MARGIN;
    const marginMs = Math.min(Math.max(timeoutMs * share, minMs), maxMs, timeoutMs / 2);
    const stopTimer = this.#host.time.timers.schedule(timeoutMs - marginMs, () => {
      const result = this.#resultFor(waiter, undefined, true);
      if (result !== undefined) this.#answer(waiter, result);
    });
    const waiter = { ...caller, stopTimer };
    const name = runKey(caller.call);
    this.#waiters.set(name, (this.#waiters.get(name) ?? new Set()).add(waiter));
    return waiter;
  }

  /** Answers those callers of a call that have nothing more to wait for here. */
  #check(name: string, ended?: EndedAttempt): void {
    for (const waiter of this.#waiters.get(name) ?? []) {
      const result = this.#resultFor(waiter, ended?.result);
      if (result !== undefined) this.#answer(waiter, result, ended?.repeated);
    }
  }

  /**
   * Returns the answer for a caller, or undefined if it must keep waiting. `attempted` is the
   * outcome of an attempt that has just ended; a response in it is final. A caller that
   * `isLate` always gets an answer.
   */
  #resultFor(
    { call, fingerprint }: Waiter,
    attempted: Uint8Array | GrpcFailure | undefined,
    isLate = false,
  ): Uint8Array | GrpcFailure | undefined {
    try {
      const { collection, id, object = "" } = call;
      // A conversion to Raft replaces the shard while callers wait.
      const shard = collection.ownShards.find(
        ({ partition }) => partition === call.shard.partition,
      );
      const invocations = shard?.invocations;
      const stored = invocations && this.#find({ invocations, id });
      if (stored !== undefined && stored.fingerprint !== fingerprint) return keyReused(call.id);
      if (attempted instanceof Uint8Array) return attempted;
      if (stored?.result !== undefined) return replayResult(stored.result);
      if (shard === undefined) return continuesElsewhere(call);
      if (stored?.durable === undefined && attempted !== undefined) return attempted;
      if (isLate) return stored?.durable === undefined ? notStored(call) : stillRunning(call.id);
      const isHere = shard.lead.kind === "here" && !collection.refusalAt(shard, object);
      return isHere ? undefined : continuesElsewhere(call);
    } catch (cause: unknown) {
      return toFailure(cause);
    }
  }

  #answer(waiter: Waiter, result: Uint8Array | GrpcFailure, repeated = false): void {
    if (!this.#leave(waiter)) return;
    if (result instanceof GrpcFailure) waiter.respond.fail(result);
    else waiter.respond.ok([result], { repeated: repeated || waiter.repeated });
  }

  /** Returns false if the caller has left before. */
  #leave(waiter: Waiter): boolean {
    const name = runKey(waiter.call);
    const waiters = this.#waiters.get(name);
    if (waiters?.delete(waiter) !== true) return false;
    if (waiters.size === 0) this.#waiters.delete(name);
    waiter.stopTimer();
    return true;
  }

  #find({ invocations, id }: Pick<DurableCall, "invocations" | "id">): Invocation | undefined {
    return findInvocation(invocations.reader, id, this.#host.time.clock.nowMs());
  }
}

interface EndedAttempt {
  readonly result: Uint8Array | GrpcFailure;
  readonly repeated: boolean;
}

function notStored({ id }: DurableCall): GrpcFailure {
  const text = `invocation "${id}" was not stored in time, and may still run`;
  return new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", text);
}

/** Not NO_LEADER, which would invite a caller without a key to make a second call. */
function continuesElsewhere({ id }: DurableCall): GrpcFailure {
  return refuse("OUTCOME_UNKNOWN", `invocation "${id}" may continue on another member`);
}
