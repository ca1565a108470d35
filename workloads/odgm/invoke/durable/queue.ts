import type { CancelTimer } from "#api/base/index.ts";
import { STORED_CALLS_OPTION } from "#api/workload/oaas/programs/options.ts";
import { lockNames } from "#workloads/core/grid/call-metadata/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { StartDelay } from "../../base/start-delay.ts";
import type { Time } from "../../base/timers.ts";
import type { Member } from "../../member/member.ts";
import { isPaused } from "../../shards/restored.ts";
import type { Shard } from "../../shards/shard.ts";
import { DamageGuard } from "../../storage/damage-guard.ts";
import { attemptStored, type AttemptHost, type QueuedAt } from "../schedule/attempts.ts";
import { Budget, type Release } from "../schedule/budget.ts";
import type { LedPartition } from "../schedule/due-call.ts";
import { POLL_MS, Scheduler } from "../schedule/scheduler.ts";
import { Acknowledgements } from "../sends/acknowledgements.ts";
import { ownerAsker, serveOwners } from "../sends/owner-questions.ts";
import { Receipts } from "../sends/receipts.ts";
import { SendPositions } from "../sends/send-positions.ts";
import type { Leaders } from "../turns/leaders.ts";
import { runKey } from "./durable-invocations.ts";
import type { DurableCall, NewDurableCall } from "./durable-call.ts";
import { ExpiredResults } from "./expired-results.ts";

export type { QueuedAt };

/** The parts of the member that the {@link InvocationQueue} depends on. */
export interface QueueHost extends AttemptHost {
  readonly member: Member;
  readonly leaders: Pick<Leaders, "ask" | "serve">;
  readonly time: Time;
  /** The total time for which the event loop has been running code. */
  readonly activeMs?: () => number;
  /** While this is true for a class, its stored calls wait and use up no attempts. */
  readonly isHeld?: ((cls: string) => boolean) | undefined;
}

/**
 * Runs the stored calls of the partitions that this member leads, including those that a previous
 * leader did not finish, and deletes their expired results. It is the entry point to ../schedule
 * and ../sends.
 */
export class InvocationQueue {
  readonly #host: QueueHost;
  readonly #guard: DamageGuard;
  readonly #budget: Budget;
  readonly #scheduler: Scheduler;
  readonly #receipts: Receipts;
  readonly #results: ExpiredResults;
  readonly #acknowledgements: Acknowledgements;
  readonly #positions = new SendPositions();
  readonly #stopPolling: CancelTimer;
  /** Set by `close`. Attempts that end later must not start others. */
  #isClosed = false;

  constructor(host: QueueHost) {
    const { time, member, durable, leaders } = host;
    const guard = new DamageGuard(host.log);
    this.#host = host;
    this.#guard = guard;
    this.#budget = new Budget(time.clock, host.activeMs);
    this.#receipts = new Receipts(ownerAsker(leaders), time, guard);
    this.#results = new ExpiredResults(time, guard);
    this.#acknowledgements = new Acknowledgements({ durable, time, receipts: this.#receipts });
    this.#scheduler = new Scheduler({
      time,
      guard,
      budget: this.#budget,
      led: () => this.led().filter(({ shard }) => guard.run(() => isPaused(shard)) === false),
      findClass: (cls) => member.collections.find(({ name }) => name === cls),
      isRunning: (at, id) => durable.runningFingerprint({ ...at, id }) !== undefined,
      attempt: (at, stored, events) => {
        const end = (pauseMs?: number): void => {
          events.end(pauseMs);
          this.#acknowledgements.notify(runKey(at));
        };
        attemptStored(host, { ...events, end, at, stored, guard });
      },
    });
    serveOwners(leaders, time);
    this.#stopPolling = time.timers.every(POLL_MS, () => this.#poll());
  }

  /** Starts the due calls at the end of the current event-loop turn. */
  wake(): void {
    this.#scheduler.wake();
  }

  /**
   * Ends a call's backoff. Called after a user has retried or cancelled the call, so that no other
   * call waits for that backoff.
   */
  endPause(at: QueuedAt): void {
    this.#scheduler.backlogOf(at.shard)?.endPause(at.id);
    this.#acknowledgements.notify(runKey(at));
    this.wake();
  }

  /** The milliseconds until the backoff after a failed attempt ends; 0 if there is none. */
  pauseMsOf(at: QueuedAt): number {
    return this.#scheduler.backlogOf(at.shard)?.pauseMsOf(at.id) ?? 0;
  }

  /**
   * Takes a run slot for a durable attempt that starts for its caller. Returns undefined if the
   * call must be stored and wait. A nested call always gets a slot, because its callers may hold
   * all the others.
   */
  take(
    call: Pick<DurableCall, "collection" | "fn" | "object" | "request" | "headers">,
  ): Release | undefined {
    const { collection, object = "", request, headers } = call;
    const cls = collection.name;
    const kind = call.fn.workflow ? "workflow" : "durable";
    if (!this.#budget.hasRoom(kind, cls) && lockNames(headers).length === 0) return undefined;
    const release = this.#budget.take(kind, cls, request.byteLength);
    return () => {
      release();
      this.#scheduler.released(cls, object);
    };
  }

  /** See {@link Scheduler.delays}. */
  delays(): readonly StartDelay[] {
    return this.#scheduler.delays();
  }

  /** See {@link SendPositions.assign}. */
  ordered(write: ObjectWrite, { invocations }: Pick<Shard, "invocations">): ObjectWrite {
    if (invocations === undefined) return write;
    return this.#positions.assign(write, invocations.reader, this.#host.time.clock.nowMs());
  }

  /** See {@link Acknowledgements.take}. */
  deliver(call: NewDurableCall, timeoutMs: number, respond: Responder): boolean {
    const isTaken = this.#acknowledgements.take(call, timeoutMs, respond);
    if (isTaken) this.wake();
    return isTaken;
  }

  /** See {@link Receipts.check}. */
  checkOwner(...asked: Parameters<Receipts["check"]>): void {
    this.#receipts.check(...asked);
  }

  close(): void {
    this.#isClosed = true;
    this.#stopPolling();
    this.#results.close();
    this.#scheduler.turn();
    this.#acknowledgements.close();
  }

  #poll(): void {
    this.#scheduler.poll();
    for (const at of this.led()) {
      // During a pause, the class of an owner may have yet to be restored.
      this.#guard.run(() => {
        if (!isPaused(at.shard)) this.#receipts.sweep(at);
      });
      this.#results.sweep(at.shard);
    }
  }

  /**
   * The partitions whose calls may start unless they are paused. Also applies the classes' settings
   * to the budget.
   */
  led(): readonly LedPartition[] {
    const led: LedPartition[] = [];
    const collections = this.#isClosed ? [] : this.#host.member.collections;
    this.#budget.configure(
      collections.map(({ spec }) => Number(spec.options[STORED_CALLS_OPTION])),
    );
    for (const collection of collections) {
      if (collection.spec.disabled || this.#host.isHeld?.(collection.name) === true) continue;
      for (const shard of collection.ownShards) {
        const { invocations } = shard;
        if (invocations === undefined || shard.lead.kind !== "here") continue;
        if (shard.standing.kind === "ready") led.push({ collection, shard, invocations });
      }
    }
    return led;
  }
}
