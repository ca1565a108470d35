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

/** They are looked for this often, and at once when one was accepted here. */
const LOOK_MS = 1_000;
/** Carried out at once by one member. */
const RUNNING_MAX = 64;
/** Looked at in one partition. */
const LISTED_MAX = 256;
/** Calls of the function for one invocation, of which none was answered. */
const ATTEMPTS_MAX = 12;
/** As many in a week: its sender has ended and counts on it. */
const SEND_ATTEMPTS_MAX = 20_000;
const BACKOFF_MS = 200;
const BACKOFF_MAX_MS = 30_000;

/** What it needs to know of a function before it calls it. */
export interface QueueHost {
  readonly member: Member;
  readonly durable: DurableInvocations;
  readonly time: Time;
  readonly log: Logger;
  /** The call as it would be made now. Throws why it cannot be. */
  prepare(at: QueuedAt, invocation: Invocation): Omit<DurableCall, "invocations" | "shard" | "id">;
}

/** A queued invocation and where it is. */
export interface QueuedAt {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly id: string;
}

/**
 * Invocations whose callers do not wait. The member that leads their partition carries them out,
 * also if another member had begun. A function is called again if it surely was not reached, or if
 * a second call does no harm; otherwise, and in the end, the invocation has failed.
 */
export class InvocationQueue {
  readonly #host: QueueHost;
  readonly #guard: DamageGuard;
  readonly #stop: () => void;
  /** When the next call may be made, by partition and id, after one that failed. */
  readonly #again = new Map<string, number>();
  #running = 0;
  #isLooking = false;

  constructor(host: QueueHost) {
    this.#host = host;
    this.#guard = new DamageGuard(host.log);
    this.#stop = host.time.timers.every(LOOK_MS, () => this.#look());
  }

  /** There is something to do. */
  wake(): void {
    if (this.#isLooking) return;
    this.#isLooking = true;
    this.#host.time.timers.endOfTurn(() => {
      this.#isLooking = false;
      this.#look();
    });
  }

  close(): void {
    this.#stop();
  }

  #look(): void {
    for (const collection of this.#host.member.collections) {
      for (const shard of collection.ownShards) {
        const { invocations } = shard;
        if (invocations === undefined || shard.lead.kind !== "here") continue;
        if (shard.standing.kind !== "ready" || collection.spec.disabled) continue;
        this.#guard.run(() => this.#lookAt(collection, shard, invocations));
      }
    }
  }

  #lookAt(collection: ServedCollection, shard: Shard, invocations: ShardInvocations): void {
    const { time } = this.#host;
    if (hasExpired(invocations.reader, time.clock.nowMs())) {
      // What is not swept now is swept by the next look.
      invocations.run({ command: { kind: "sweep" }, place: "" }, () => undefined);
    }
    for (const listed of waitingInvocations(invocations.reader, LISTED_MAX, time.clock.nowMs())) {
      if (this.#running >= RUNNING_MAX) return;
      this.#carryOut({ collection, shard, id: listed.id }, invocations, listed);
    }
  }

  #carryOut(at: QueuedAt, invocations: ShardInvocations, { atMs }: ListedInvocation): void {
    const { time, durable } = this.#host;
    const { collection, shard, id } = at;
    const name = `${collection.name}/${shard.partition}/${id}`;
    if ((this.#again.get(name) ?? 0) > time.clock.monotonicMs()) return;
    const invocation = findInvocation(invocations.reader, id, time.clock.nowMs());
    if (invocation === undefined) return;
    const call = this.#callOf(at, invocation);
    if (call === undefined) return;
    const hasBegun = durable.carryOut({ ...call, shard, invocations, id }, atMs, (result) => {
      this.#running -= 1;
      this.#again.delete(name);
      if (result instanceof GrpcFailure) this.#failed(name, invocation, result);
      this.wake();
    });
    if (hasBegun) this.#running += 1;
  }

  #callOf(at: QueuedAt, invocation: Invocation) {
    const { id } = at;
    try {
      const call = this.#host.prepare(at, invocation);
      const attemptsMax = invocation.fn === SEND_FUNCTION ? SEND_ATTEMPTS_MAX : ATTEMPTS_MAX;
      if (invocation.attempt < attemptsMax) return call;
      const text = `invocation "${id}" was not answered in ${attemptsMax} calls`;
      return { ...call, refusal: refuse("FUNCTION_UNAVAILABLE", text) };
    } catch (cause: unknown) {
      const failure = toFailure(cause);
      // A function or class that is switched off waits until it is on again.
      this.#host.log.warn("an invocation waits", { id, reason: failure.code });
      return undefined;
    }
  }

  #failed(name: string, invocation: Invocation, failure: GrpcFailure): void {
    const delay = backoffMs({ baseMs: BACKOFF_MS, maxMs: BACKOFF_MAX_MS }, invocation.attempt);
    this.#again.set(name, this.#host.time.clock.monotonicMs() + delay);
    const isRoutine = isNotDone(failure.code);
    if (!isRoutine) this.#host.log.warn("an invocation has failed", { name, reason: failure.code });
  }
}
