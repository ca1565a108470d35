import type { Logger } from "#api/base/index.ts";
import { backoffMs } from "#api/base/index.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import type {
  Invocation,
  InvocationCommand,
  ListedDurableCall,
  ListedInvocation,
} from "#workloads/core/grid/invocations/index.ts";
import {
  dueDurableCalls,
  findInvocation,
  findPendingCall,
  hasExpired,
  queuedInvocationsAfter,
  SEND_FUNCTION,
  waitingInvocations,
} from "#workloads/core/grid/invocations/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse, toFailure } from "../../base/errors.ts";
import type { Time } from "../../base/timers.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { Member } from "../../member/member.ts";
import type { ShardInvocations } from "../../shards/invocations.ts";
import type { Shard } from "../../shards/shard.ts";
import { DamageGuard } from "../../storage/damage-guard.ts";
import { failureText } from "./dead-call.ts";
import type { DurableInvocations } from "./durable-invocations.ts";
import { runKey } from "./durable-invocations.ts";
import type { DurableMethods } from "./durable-methods.ts";
import type { DurableCall, DurableEnd } from "./durable-run.ts";
import { chooseDueCalls } from "./due-calls.ts";
import type { FailedAttempts } from "./failed-attempts.ts";
import { Places } from "./places.ts";
import { lockNameOf } from "../object-locks.ts";

/** Interval at which the partitions are scanned for due invocations. `wake` scans at once. */
const POLL_MS = 1_000;
/** Most queued invocations that one member runs concurrently; its classes share them. */
const RUNNING_MAX = 64;
/** Size of a page of due invocations. A scan reads at most two pages from a partition. */
const LISTED_MAX = 256;
/** Places of RUNNING_MAX that durable calls may take. They can run for minutes. */
const DURABLE_RUNNING_MAX = RUNNING_MAX / 2;
/** The periodic scan reads this many due durable calls, to get past the backlog of busy objects. */
const DURABLE_LISTED_MAX = 16_384;
/** A retry that is due within this time gets a timer. The periodic scan finds later ones. */
const TIMER_MS_MAX = 5_000;
/** After this many attempts without a result, an invocation fails with FUNCTION_UNAVAILABLE. */
const ATTEMPTS_MAX = 12;
/**
 * The attempt limit for a call that a write has queued: about a week of retries. It is high because
 * the sender has already finished and cannot react to a failure.
 */
const SEND_ATTEMPTS_MAX = 20_000;
const BACKOFF_MS = 200;
const BACKOFF_MAX_MS = 30_000;

/** The parts of the member that the {@link InvocationQueue} depends on. */
export interface QueueHost {
  readonly member: Member;
  readonly durable: DurableInvocations;
  readonly methods: DurableMethods;
  readonly failures: FailedAttempts;
  readonly time: Time;
  readonly log: Logger;
  /** While this is true for a class, its stored calls wait and use up no attempts. */
  readonly isHeld?: ((cls: string) => boolean) | undefined;
  /** Builds the call from the current class definition. Throws if the invocation must wait. */
  prepare(at: QueuedAt, invocation: Invocation): Omit<DurableCall, "invocations" | "shard" | "id">;
}

/** Identifies a queued invocation by its collection, shard and id. */
export interface QueuedAt {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly id: string;
}

/** A partition that this member leads. */
type LedPartition = Pick<DurableCall, "collection" | "shard" | "invocations">;

/**
 * Runs the queued invocations of the partitions that this member leads, including those that a
 * previous leader started but did not finish. A failed attempt is retried with backoff if the
 * function was certainly not reached, or if calling it twice is safe. Otherwise, or when the
 * attempts run out, the failure is stored as the invocation's result.
 *
 * Calls of durable functions have a stored due time instead, and their attempts decide on retries.
 */
export class InvocationQueue {
  readonly #host: QueueHost;
  readonly #guard: DamageGuard;
  readonly #stopPolling: () => void;
  /**
   * Earliest monotonic time of an invocation's next attempt, by collection, partition and id. Set
   * when an attempt fails, and removed when a later attempt ends. It is kept in memory only, so a
   * new leader retries at once.
   */
  readonly #retryAtMs = new Map<string, number>();
  /** The last invocation that `#pollFurther` has looked at. Removed at the end of the due ones. */
  readonly #cursors = new WeakMap<Shard, ListedInvocation>();
  /** The attempts that have begun and not ended yet. */
  readonly #running = new Places(RUNNING_MAX);
  /** Those of them that are durable calls. */
  readonly #durableRunning = new Places(DURABLE_RUNNING_MAX);
  /** Number of classes that the member served at the last scan. */
  #classCount = 1;
  /** Lock names of the objects on which `#startDurable` has begun an attempt that has not ended. */
  readonly #durableObjects = new Set<string>();
  /** Set by `close`. Attempts that end later must not start others. */
  #isClosed = false;
  /** True from `wake` until the scheduled scan starts, so that wake-ups are coalesced. */
  #isPollScheduled = false;

  constructor(host: QueueHost) {
    this.#host = host;
    this.#guard = new DamageGuard(host.log);
    this.#stopPolling = host.time.timers.every(POLL_MS, () => this.#poll(DURABLE_LISTED_MAX));
  }

  /** Schedules a scan for due invocations at the end of the current event-loop turn. */
  wake(): void {
    if (this.#isPollScheduled) return;
    this.#isPollScheduled = true;
    this.#host.time.timers.endOfTurn(() => {
      this.#isPollScheduled = false;
      this.#poll(LISTED_MAX);
    });
  }

  /** Schedules a scan for when a retry is due. */
  wakeAfter(delayMs: number): void {
    // A timer can fire a millisecond before the wall clock has reached its time.
    if (delayMs <= TIMER_MS_MAX) this.#host.time.timers.schedule(delayMs + 2, () => this.wake());
  }

  /** Ends the pause that follows a failed attempt of this invocation. */
  endPause(at: QueuedAt): void {
    this.#retryAtMs.delete(runKey(at));
    this.wake();
  }

  /** Milliseconds until the pause after a failed attempt ends; 0 if there is none. */
  pauseMsOf(at: QueuedAt): number {
    const leftMs = (this.#retryAtMs.get(runKey(at)) ?? 0) - this.#host.time.clock.monotonicMs();
    return Number.isFinite(leftMs) ? Math.max(0, Math.ceil(leftMs)) : 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#stopPolling();
  }

  #poll(durableListedMax: number): void {
    const led: LedPartition[] = [];
    const { collections } = this.#host.member;
    this.#classCount = collections.length;
    for (const collection of collections) {
      if (this.#host.isHeld?.(collection.name) === true) continue;
      for (const shard of collection.ownShards) {
        const { invocations } = shard;
        if (invocations === undefined || shard.lead.kind !== "here") continue;
        if (shard.standing.kind !== "ready" || collection.spec.disabled) continue;
        led.push({ collection, shard, invocations });
      }
    }
    if (!this.#isClosed) this.#pollDurable(led, durableListedMax);
    for (const { collection, shard, invocations } of led) {
      this.#guard.run(() => this.#pollShard(collection, shard, invocations));
    }
  }

  /** Starts the durable calls that have been due longest, over all partitions. */
  #pollDurable(led: readonly LedPartition[], listedMax: number): void {
    const chosen: (LedPartition & ListedDurableCall)[] = [];
    for (const at of led) {
      const places = this.#durablePlaces(at);
      if (places === 0) continue;
      this.#guard.run(() => {
        const due = dueDurableCalls(at.invocations.reader, this.#host.time.clock.nowMs());
        const mayStart = (call: ListedDurableCall): boolean => this.#mayStart({ ...at, ...call });
        const calls = chooseDueCalls(due, { places, listedMax, mayStart });
        chosen.push(...calls.map((call) => ({ ...at, ...call })));
      });
    }
    for (const call of chosen.sort((a, b) => a.atMs - b.atMs)) {
      if (this.#durablePlaces(call) > 0) this.#guard.run(() => this.#startDurable(call));
    }
  }

  #durablePlaces({ collection: { name } }: LedPartition): number {
    const count = this.#classCount;
    return Math.min(this.#durableRunning.free(name, count), this.#running.free(name, count));
  }

  #mayStart(call: LedPartition & ListedDurableCall): boolean {
    if (this.#durableObjects.has(lockNameOf(call))) return false;
    if (this.#host.durable.runningFingerprint(call) !== undefined) return false;
    return call.shard.slots?.ledger.isOnItsWay(slotOf(xxh3, call.object)) !== true;
  }

  /** Starts an attempt, or deletes the call if its slot has moved to another partition. */
  #startDurable(listed: LedPartition & ListedDurableCall): void {
    const { time, methods } = this.#host;
    const { shard, invocations, id, atMs, object } = listed;
    const invocation = findInvocation(invocations.reader, id, time.clock.nowMs());
    if (invocation === undefined) return;
    const call = { ...this.#host.prepare(listed, invocation), shard, invocations, id };
    const name = lockNameOf(listed);
    const cls = listed.collection.name;
    const release = (): void => {
      this.#running.release(cls);
      this.#durableRunning.release(cls);
      this.#durableObjects.delete(name);
    };
    const onEnd = (): void => {
      release();
      // If the partition refused the attempt, the call is still due, and the periodic scan retries.
      this.#guard.run(() => {
        const after = findInvocation(invocations.reader, id, time.clock.nowMs());
        if (after?.durable === undefined || after.atMs !== atMs) this.wake();
      });
    };
    this.#running.take(cls);
    this.#durableRunning.take(cls);
    this.#durableObjects.add(name);
    if (shard.slots?.markOf(object).kind === "gone") {
      invocations.run({ command: { kind: "forget", id }, place: object }, onEnd);
    } else if (!methods.start(call, { kind: "start", id, atMs }, onEnd)) {
      release();
    }
  }

  #pollShard(collection: ServedCollection, shard: Shard, invocations: ShardInvocations): void {
    const { time } = this.#host;
    if (hasExpired(invocations.reader, time.clock.nowMs())) {
      // The outcome is ignored: the next scan sweeps any expired records that remain.
      invocations.run({ command: { kind: "sweep" }, place: "" }, () => undefined);
    }
    const oldest = waitingInvocations(invocations.reader, LISTED_MAX, time.clock.nowMs());
    for (const listed of oldest) {
      if (this.#running.free(collection.name, this.#classCount) === 0) return;
      this.#start({ collection, shard, id: listed.id }, invocations, listed);
    }
    const last = oldest[LISTED_MAX - 1];
    if (last !== undefined) this.#pollFurther({ collection, shard, invocations }, last);
  }

  /**
   * Looks at one more page, a later one in each scan. The oldest invocations may all wait for a
   * function that is disabled or away, and must not keep the others from starting.
   */
  #pollFurther({ collection, shard, invocations }: LedPartition, first: ListedInvocation): void {
    const nowMs = this.#host.time.clock.nowMs();
    const after = this.#cursors.get(shard) ?? first;
    const page = queuedInvocationsAfter(invocations.reader, after, LISTED_MAX);
    const due = page.filter(({ atMs }) => atMs <= nowMs);
    for (const listed of due) {
      if (this.#running.free(collection.name, this.#classCount) === 0) return;
      this.#cursors.set(shard, listed);
      this.#start({ collection, shard, id: listed.id }, invocations, listed);
    }
    if (due.length < LISTED_MAX) this.#cursors.delete(shard);
  }

  #start(at: QueuedAt, invocations: ShardInvocations, { atMs }: ListedInvocation): void {
    const { time, durable } = this.#host;
    const { shard, id } = at;
    const name = runKey(at);
    const cls = at.collection.name;
    if ((this.#retryAtMs.get(name) ?? 0) > time.clock.monotonicMs()) return;
    const invocation = findInvocation(invocations.reader, id, time.clock.nowMs());
    if (invocation === undefined) return;
    const call = this.#prepareCall(at, invocation);
    if (call === undefined) return;
    const onEnd: DurableEnd = (result) => {
      this.#running.release(cls);
      this.#retryAtMs.delete(name);
      const isPending = (): boolean => findPendingCall(invocations.reader, id) !== undefined;
      if (result instanceof GrpcFailure && this.#guard.run(isPending) !== false) {
        this.#host.failures.note(at, failureText(result));
        this.#scheduleRetry(name, invocation, result);
      }
      this.wake();
    };
    const isAdopted = call.fn.durable && durable.runningFingerprint(at) === undefined;
    const adoption = isAdopted ? adoptCommand(id, invocation) : undefined;
    if (adoption === undefined) {
      const first = { kind: "start" as const, id, atMs };
      if (durable.start({ ...call, shard, invocations, id }, first, onEnd)) this.#running.take(cls);
      return;
    }
    this.#running.take(cls);
    // Keeps later scans from proposing it again. `onEnd` resets this.
    this.#retryAtMs.set(name, Number.POSITIVE_INFINITY);
    invocations.run({ command: adoption, place: invocation.object }, (outcome) => {
      onEnd(outcome instanceof GrpcFailure ? outcome : new Uint8Array(0), false);
    });
  }

  /**
   * Returns the call for the next attempt, or undefined if the invocation must wait. When the
   * attempts have run out, the call carries a `refusal`, which ends the invocation.
   */
  #prepareCall(at: QueuedAt, invocation: Invocation) {
    const { id } = at;
    try {
      const call = this.#host.prepare(at, invocation);
      const attemptsMax = invocation.fn === SEND_FUNCTION ? SEND_ATTEMPTS_MAX : ATTEMPTS_MAX;
      if (invocation.attempt < attemptsMax) return call;
      const text = `invocation "${id}" was not answered in ${attemptsMax} calls`;
      const last = this.#host.failures.lastOf(at);
      const why = last === undefined ? text : `${text}; the last error was ${last.why}`;
      return { ...call, refusal: refuse("FUNCTION_UNAVAILABLE", why) };
    } catch (cause: unknown) {
      const failure = toFailure(cause);
      // The invocation of a disabled function stays queued until the function is enabled again.
      this.#host.log.warn("an invocation waits", { id, reason: failure.code });
      return undefined;
    }
  }

  #scheduleRetry(name: string, invocation: Invocation, failure: GrpcFailure): void {
    const delay = backoffMs({ baseMs: BACKOFF_MS, maxMs: BACKOFF_MAX_MS }, invocation.attempt);
    this.#retryAtMs.set(name, this.#host.time.clock.monotonicMs() + delay);
    const isRoutine = isNotDone(failure.code);
    if (!isRoutine) this.#host.log.warn("an invocation has failed", { name, reason: failure.code });
  }
}

/** The command that makes a call durable which was queued before its function became durable. */
function adoptCommand(id: string, invocation: Invocation): InvocationCommand | undefined {
  const { fingerprint, slot, fn, object, ttlMs, work } = invocation;
  if (work?.onObject !== true) return undefined;
  return {
    kind: "accept",
    id,
    fingerprint,
    slot,
    fn,
    object,
    ttlMs,
    work,
    depth: 0,
    begins: false,
  };
}
