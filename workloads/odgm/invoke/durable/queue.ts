import type { Logger } from "#api/base/index.ts";
import { backoffMs } from "#api/base/index.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import type { Invocation, ListedInvocation } from "#workloads/core/grid/invocations/index.ts";
import {
  findInvocation,
  hasExpired,
  SEND_FUNCTION,
  waitingInvocations,
} from "#workloads/core/grid/invocations/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse, toFailure } from "../../base/errors.ts";
import type { Time } from "../../base/timers.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { Member } from "../../member/member.ts";
import type { ShardInvocations } from "../../shards/invocations.ts";
import type { Shard } from "../../shards/shard.ts";
import { DamageGuard } from "../../storage/damage-guard.ts";
import type { DurableInvocations } from "./durable-invocations.ts";
import type { DurableCall } from "./durable-run.ts";

/** Interval at which the partitions are scanned for due invocations. `wake` scans at once. */
const POLL_MS = 1_000;
/** Most queued invocations that one member runs concurrently. */
const RUNNING_MAX = 64;
/** Most due invocations that one scan reads from a partition. */
const LISTED_MAX = 256;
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
  readonly time: Time;
  readonly log: Logger;
  /** Builds the call from the current class definition. Throws if the invocation must wait. */
  prepare(at: QueuedAt, invocation: Invocation): Omit<DurableCall, "invocations" | "shard" | "id">;
}

/** Identifies a queued invocation by its collection, shard and id. */
export interface QueuedAt {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly id: string;
}

/**
 * Runs the queued invocations of the partitions that this member leads, including those that a
 * previous leader started but did not finish. A failed attempt is retried with backoff if the
 * function was certainly not reached, or if calling it twice is safe. Otherwise, or when the
 * attempts run out, the failure is stored as the invocation's result.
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
  /** Number of attempts that `#start` has begun and that have not ended yet. */
  #running = 0;
  /** True from `wake` until the scheduled scan starts, so that wake-ups are coalesced. */
  #isPollScheduled = false;

  constructor(host: QueueHost) {
    this.#host = host;
    this.#guard = new DamageGuard(host.log);
    this.#stopPolling = host.time.timers.every(POLL_MS, () => this.#poll());
  }

  /** Schedules a scan for due invocations at the end of the current event-loop turn. */
  wake(): void {
    if (this.#isPollScheduled) return;
    this.#isPollScheduled = true;
    this.#host.time.timers.endOfTurn(() => {
      this.#isPollScheduled = false;
      this.#poll();
    });
  }

  close(): void {
    this.#stopPolling();
  }

  #poll(): void {
    for (const collection of this.#host.member.collections) {
      for (const shard of collection.ownShards) {
        const { invocations } = shard;
        if (invocations === undefined || shard.lead.kind !== "here") continue;
        if (shard.standing.kind !== "ready" || collection.spec.disabled) continue;
        this.#guard.run(() => this.#pollShard(collection, shard, invocations));
      }
    }
  }

  #pollShard(collection: ServedCollection, shard: Shard, invocations: ShardInvocations): void {
    const { time } = this.#host;
    if (hasExpired(invocations.reader, time.clock.nowMs())) {
      // The outcome is ignored: the next scan sweeps any expired records that remain.
      invocations.run({ command: { kind: "sweep" }, place: "" }, () => undefined);
    }
    for (const listed of waitingInvocations(invocations.reader, LISTED_MAX, time.clock.nowMs())) {
      if (this.#running >= RUNNING_MAX) return;
      this.#start({ collection, shard, id: listed.id }, invocations, listed);
    }
  }

  #start(at: QueuedAt, invocations: ShardInvocations, { atMs }: ListedInvocation): void {
    const { time, durable } = this.#host;
    const { collection, shard, id } = at;
    const name = `${collection.name}/${shard.partition}/${id}`;
    if ((this.#retryAtMs.get(name) ?? 0) > time.clock.monotonicMs()) return;
    const invocation = findInvocation(invocations.reader, id, time.clock.nowMs());
    if (invocation === undefined) return;
    const call = this.#prepareCall(at, invocation);
    if (call === undefined) return;
    const hasStarted = durable.startQueued({ ...call, shard, invocations, id }, atMs, (result) => {
      this.#running -= 1;
      this.#retryAtMs.delete(name);
      if (result instanceof GrpcFailure) this.#scheduleRetry(name, invocation, result);
      this.wake();
    });
    if (hasStarted) this.#running += 1;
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
      return { ...call, refusal: refuse("FUNCTION_UNAVAILABLE", text) };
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
