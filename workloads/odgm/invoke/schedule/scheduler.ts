import type { CancelTimer } from "#api/base/index.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";
import { holderOf, type Invocation } from "#workloads/core/grid/invocations/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { StartDelay } from "../../base/start-delay.ts";
import { Backlog, type BacklogHost, type DueCall } from "./backlog.ts";
import type { AttemptKind, Budget } from "./budget.ts";
import type { LedPartition } from "./due-call.ts";

/** The interval of the periodic scan, which is also the delay of a call that cannot start. */
export const POLL_MS = 1_000;
/** The kinds of attempts, in the order in which they are started. */
const KINDS = ["alarm", "timed", "resumed", "ordinary", "durable", "workflow"] as const;
/** The maximum number of calls of one kind that are checked in one event-loop turn. */
const TURN_MAX = 64;
/** An attempt counts towards `Budget.startingMax` for this long. */
const RAMP_MS = 250;
/** The maximum number of held objects that one poll checks, in rotation. */
const HELD_MAX = 1_024;
/** The maximum number of future index entries that one poll checks, for all partitions together. */
const AHEAD_MAX = 1_024;

/** The events that an attempt reports to the scheduler. */
export interface AttemptEvents {
  /** See `Sending.mayAwait`. */
  readonly mayAwait: () => boolean;
  /** Called once. With `pauseMs`, the call is still pending and must wait that long. */
  readonly end: (pauseMs?: number) => void;
}

/** The parts of the member that the {@link Scheduler} depends on. */
export interface SchedulerHost extends Omit<BacklogHost, "lanes" | "wake"> {
  readonly budget: Budget;
  /** The partitions whose calls may start now. */
  readonly led: () => readonly LedPartition[];
  readonly attempt: (
    at: LedPartition & { readonly id: string },
    call: Invocation,
    events: AttemptEvents,
  ) => void;
}

/**
 * Decides which stored calls start next.
 *
 * Run slots are limited. Starting calls in the order of their due times would let one busy object
 * fill all slots with calls that only wait for its turn, and starve the other objects. So
 * partitions are served round-robin, an object uses one run slot at a time, and the calls of a held
 * object wait without a slot.
 */
export class Scheduler {
  readonly #host: SchedulerHost;
  readonly #shared: BacklogHost;
  /** The backlogs in round-robin order. A backlog moves to the end when it starts a call. */
  readonly #backlogs = new Map<LedPartition["invocations"], Backlog>();
  /** The first calls of the lanes of held objects, by `heldName`. */
  readonly #held = new Map<string, Set<DueCall>>();
  /** The running attempts that are younger than `RAMP_MS`, with their start, oldest first. */
  readonly #young = new Map<AttemptKind, Map<DueCall, number>>(
    KINDS.map((kind) => [kind, new Map()]),
  );
  /**
   * Counts the polls, so that each poll begins its scan of future entries with a different index.
   */
  #polls = 0;
  #stopTimer: CancelTimer | undefined;
  /** True from `wake` until its turn starts, so that wake-ups are coalesced. */
  #isScheduled = false;

  constructor(host: SchedulerHost) {
    this.#host = host;
    this.#shared = { ...host, lanes: new Map(), wake: () => this.wake() };
  }

  /** Schedules the due calls to start at the end of the current event-loop turn. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#host.time.timers.endOfTurn(() => {
      this.#isScheduled = false;
      this.turn();
    });
  }

  /** Finds, with bounded work, the calls that no event has announced. */
  poll(): void {
    const { guard, time } = this.#host;
    this.#followLeadership();
    const nowMs = time.clock.nowMs();
    const indexes = [...this.#backlogs.values()].flatMap((backlog) => backlog.indexes);
    for (const index of indexes) guard.run(() => index.patrol(nowMs));
    const first = this.#polls++ % Math.max(1, indexes.length);
    let room = AHEAD_MAX;
    for (const index of indexes.slice(first).concat(indexes.slice(0, first))) {
      if (room > 0) room -= guard.run(() => index.patrolAhead(nowMs, room)) ?? 0;
    }
    let count = 0;
    for (const name of this.#held.keys()) {
      if (count++ === HELD_MAX) break;
      this.#unhold(name);
    }
    this.turn();
  }

  /** Called when the hold of an object may have ended. */
  released(cls: string, object: string): void {
    this.#unhold(heldName(cls, object));
    this.wake();
  }

  /** The shard's backlog; undefined unless this member leads the shard. */
  backlogOf({ invocations }: LedPartition["shard"]): Backlog | undefined {
    return invocations && this.#backlogs.get(invocations);
  }

  /** The delays of the due calls. A held object waits for its holder, so its calls are left out. */
  delays(): readonly StartDelay[] {
    const held = new Set([...this.#held.values()].flatMap((calls) => [...calls]));
    return [...this.#backlogs.values()].flatMap((backlog) => backlog.delays(held));
  }

  /** Starts the due calls, and arranges the next turn. */
  turn(): void {
    const { guard, time } = this.#host;
    this.#followLeadership();
    for (const backlog of this.#backlogs.values()) backlog.followArrivals();
    const nowMs = time.clock.nowMs();
    const indexes = [...this.#backlogs.values()].flatMap((backlog) => backlog.indexes);
    for (const index of indexes) guard.run(() => index.read(nowMs));
    const startsInMs = Math.min(...KINDS.map((kind) => this.#startReady(kind)));
    const waitMs = indexes.reduce((ms, one) => Math.min(ms, one.nextDueMs - nowMs), startsInMs);
    this.#stopTimer?.();
    this.#stopTimer = undefined;
    if (waitMs <= 0) this.wake();
    else if (waitMs < POLL_MS) this.#stopTimer = time.timers.schedule(waitMs, () => this.turn());
  }

  #followLeadership(): void {
    const led = new Map(this.#host.led().map((at) => [at.invocations, at]));
    for (const [invocations, backlog] of this.#backlogs) {
      if (led.delete(invocations)) continue;
      backlog.close();
      this.#backlogs.delete(invocations);
    }
    for (const at of led.values())
      this.#backlogs.set(at.invocations, new Backlog(at, this.#shared));
  }

  /** Returns the time after which more calls can start even if none ends. */
  #startReady(kind: AttemptKind): number {
    const { budget, guard } = this.#host;
    let count = 0;
    for (const backlog of this.#backlogs.values()) {
      const { collection, invocations } = backlog.at;
      const call = backlog.ready(kind).first;
      if (call === undefined || !budget.hasRoom(kind, collection.name)) continue;
      const rampMs = this.#rampMs(kind);
      if (rampMs > 0 || count++ === TURN_MAX) return rampMs;
      // Moves the backlog to the end, so that this loop reaches it again after all the others.
      this.#backlogs.delete(invocations);
      this.#backlogs.set(invocations, backlog);
      backlog.ready(kind).delete(call);
      if (guard.run(() => this.#start(call)) === true) continue;
      backlog.pause(call, POLL_MS);
      this.wake();
    }
    return Number.POSITIVE_INFINITY;
  }

  #rampMs(kind: AttemptKind): number {
    const young = this.#young.get(kind);
    const nowMs = this.#host.time.clock.monotonicMs();
    for (const [call, startedAtMs] of young ?? []) {
      const leftMs = Math.ceil(startedAtMs + RAMP_MS - nowMs);
      if (leftMs > 0) return (young?.size ?? 0) >= this.#host.budget.startingMax(kind) ? leftMs : 0;
      young?.delete(call);
    }
    return 0;
  }

  /**
   * Starts the call, or moves it to the list in which it must wait now. Returns false if its hash
   * slot is moving.
   */
  #start(due: DueCall): boolean {
    const { backlog, id } = due;
    const found = backlog.find(due);
    if (found?.id !== id || this.#host.isRunning(backlog.at, id)) {
      backlog.remove(due);
      backlog.offer(due);
      this.wake();
      return true;
    }
    if (isMoving(backlog.at, found.call.object || id)) return false;
    const held = this.#heldTarget(due);
    if (held === undefined) this.#run(due, found.call);
    else this.#held.set(held, (this.#held.get(held) ?? new Set()).add(due));
    return true;
  }

  #run(due: DueCall, call: Invocation): void {
    const { budget, time, guard } = this.#host;
    const { backlog, kind, id } = due;
    const cls = backlog.at.collection.name;
    const bytes = call.work?.request.byteLength ?? 0;
    let release = budget.take(kind, cls, bytes);
    due.isRunning = true;
    due.startedAtMs = time.clock.nowMs();
    this.#young.get(kind)?.set(due, time.clock.monotonicMs());
    let hasAwaited = false;
    const mayAwait = (): boolean => {
      release();
      this.wake();
      if (backlog.at.shard.lead.kind !== "here" || !backlog.has(due)) return false;
      if (!budget.hasRoom("awaiting", cls)) return false;
      release = budget.take("awaiting", cls, bytes);
      // The send's target may retry for a day without holding the object, so other senders may
      // reach the object meanwhile.
      if (hasAwaited) backlog.leaveLane(due);
      hasAwaited = true;
      return true;
    };
    const end = (pauseMs?: number): void => {
      release();
      this.#young.get(kind)?.delete(due);
      if (pauseMs !== undefined) backlog.pause(due, pauseMs);
      backlog.remove(due);
      backlog.offer(due);
      this.released(cls, call.object);
    };
    const hasStarted = guard.run(() => {
      this.#host.attempt({ ...backlog.at, id }, call, { mayAwait, end });
      return true;
    });
    if (hasStarted !== true) end(POLL_MS);
  }

  /** The `heldName` of the call's target, if this member leads it and another call holds it. */
  #heldTarget({ target, id }: DueCall): string | undefined {
    const collection = target && this.#host.findClass(target.cls);
    if (target === undefined || collection === undefined) return undefined;
    const parsed = parseId(collection.objectIds, target.object);
    if (parsed.kind !== "ok") return undefined;
    const shard = ledShardOf(collection, parsed.id, target.partition);
    const holder = shard?.invocations && holderOf(shard.invocations.reader, parsed.id);
    return holder === undefined || holder.id === id ? undefined : heldName(target.cls, parsed.id);
  }

  #unhold(name: string): void {
    for (const call of this.#held.get(name) ?? []) {
      if (call.backlog.has(call)) call.backlog.ready(call.kind).add(call);
    }
    this.#held.delete(name);
  }
}

function heldName(cls: string, object: string): string {
  return `${cls}/${object}`;
}

function ledShardOf(collection: LedPartition["collection"], object: string, given: number) {
  try {
    const owner = collection.ownerOf(collection.partitionOf(object, given));
    return owner.kind === "local" && owner.shard.lead.kind === "here" ? owner.shard : undefined;
  } catch (cause: unknown) {
    // The call names a wrong partition, which its attempt reports.
    if (cause instanceof GrpcFailure) return undefined;
    throw cause;
  }
}

/**
 * An arriving slot may have only a part of a queue. The calls of a slot that has left are deleted.
 */
function isMoving({ collection, shard }: LedPartition, place: string): boolean {
  if (shard.slots?.ledger.isOnItsWay(slotOf(xxh3, place)) === true) return true;
  return (
    shard.slots?.markOf(place).kind !== "gone" && collection.refusalAt(shard, place) !== undefined
  );
}
