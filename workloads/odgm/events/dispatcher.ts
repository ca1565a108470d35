// Hands out the events of one partition from where they lie: reads them in order, tries each until
// it is taken or given up, and records the result. An event without a recorded result is handed
// out again by the next dispatcher, under the same id.
import type { Logger } from "#api/base/index.ts";
import type { EffectiveEvents } from "#api/oaas/v1alpha1/index.ts";
import type {
  DeadEvent,
  EventId,
  OutboxCommand,
  StoredEvent,
  Verdict,
} from "#workloads/core/grid/events/index.ts";
import {
  eventIdOf,
  eventIdText,
  EventQueue,
  eventRanges,
  isStillWaiting,
  readDeadLetters,
  readEvents,
} from "#workloads/core/grid/events/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { StopTimer, Time } from "../base/timers.ts";
import type { ShardEvents } from "../shards/shard-events.ts";
import { DamageGuard } from "../storage/damage-guard.ts";

/** An event that is tried; `answers`: so often the function has said that it could not. */
export interface Attempt {
  readonly stored: StoredEvent;
  readonly answers: number;
  /** False once a move or a restore has taken the event away: the call must not be retried. */
  readonly isWanted: () => boolean;
}

/** How a try went, and why unless it was taken. */
export type Delivered = (verdict: Verdict, why: string) => void;

/** Counts what becomes of events. */
export interface EventObserver {
  eventTried(verdict: Verdict): void;
  eventDead(): void;
}

/** What events are handed out by. */
export interface DispatcherOptions {
  readonly events: ShardEvents;
  readonly policy: () => EffectiveEvents;
  /** Calls the target; `done` is called once. */
  readonly deliver: (attempt: Attempt, policy: EffectiveEvents, done: Delivered) => void;
  readonly time: Time;
  readonly log: Logger;
  readonly observer: EventObserver;
}

/** Events that are kept in memory; the others are read when there is room again. */
const WINDOW = 1_000;
const PAGE = 200;
/** Dead letters of a partition that can still be read. */
const DEAD_MAX = 1_000;
/** What could not be put on record is tried again after. */
const AGAIN_MS = 500;

/** One stretch of time in which this replica hands events out. */
interface Stint {
  readonly queue: EventQueue;
  readonly dead: EventId[];
  /**
   * Events that are being tried or whose result is not recorded yet. An event leaves the set early
   * when its slot goes out of service: a move takes it along, and a restore discards it.
   */
  readonly open: Set<StoredEvent>;
  after: EventId | undefined;
  /** There may be events that were not read. */
  isBehind: boolean;
}

/** Delivers the events of one partition while this replica is their origin. */
export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #guard: DamageGuard;
  #stint: Stint | undefined;
  #isPlanned = false;
  #isClosed = false;
  #stopTimer: StopTimer | undefined;
  /** What became of events and is not on record yet. */
  #taken: StoredEvent[] = [];
  #given: { readonly stored: StoredEvent; readonly why: string }[] = [];
  #isSettling = false;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.#guard = new DamageGuard(options.log);
    options.events.watch((anew) => {
      if (this.#stint !== undefined) this.#stint.isBehind = true;
      if (anew) this.#readAnew(this.#stint);
      this.#soon();
    });
  }

  /** Looks whether this replica is the one that hands out, and does. To be called now and then. */
  poll(): void {
    const { events } = this.#options;
    if (this.#isClosed) return;
    if (!events.isOrigin) {
      this.#stint = undefined;
      this.#taken = [];
      this.#given = [];
      return;
    }
    this.#guard.run(
      () => {
        this.#stint ??= this.#begin();
        this.#work(this.#stint);
      },
      (key) => this.#lose(key),
    );
  }

  /** A damaged event that has no other copy must not block those behind it. */
  #lose(key: Uint8Array): boolean {
    const { events, log, observer } = this.#options;
    if (!events.discard(key, () => this.#soon())) return false;
    log.error("event lost: its record is damaged", { event: eventIdText(eventIdOf(key)) });
    observer.eventDead();
    return true;
  }

  /** Deliveries in flight end by themselves, and the next dispatcher retries them. */
  close(): void {
    this.#isClosed = true;
    this.#options.events.watch(undefined);
    this.#stopTimer?.();
  }

  #readAnew(stint: Stint | undefined): void {
    if (stint === undefined) return;
    stint.after = undefined;
    this.#forgetAbsent(stint);
  }

  /** Forgets events whose slot is out of service. They are read again if they return with it. */
  #forgetAbsent({ queue, open }: Stint): void {
    queue.keepOnly(this.#isHere);
    for (const stored of open) {
      if (this.#isHere(stored)) continue;
      open.delete(stored);
      queue.settled(stored);
    }
  }

  readonly #isHere = ({ event: { object } }: StoredEvent): boolean =>
    object === undefined || this.#options.events.isHere(object);

  #begin(): Stint {
    const dead = readDeadLetters(this.#options.events.reader, undefined, 2 * DEAD_MAX);
    return {
      queue: new EventQueue(),
      dead: dead.map(({ id }) => id),
      open: new Set(),
      after: undefined,
      isBehind: true,
    };
  }

  /** After what is at hand in this turn. */
  #soon(): void {
    if (this.#isPlanned || this.#isClosed) return;
    this.#isPlanned = true;
    this.#options.time.timers.endOfTurn(() => {
      this.#isPlanned = false;
      this.poll();
    });
  }

  #work(stint: Stint): void {
    const { time, policy: policyNow } = this.#options;
    const policy = policyNow();
    while (stint.isBehind && stint.queue.size < WINDOW) this.#read(stint);
    const nowMs = time.clock.monotonicMs();
    for (const stored of stint.queue.take(nowMs, policy.maxConcurrent)) {
      this.#try(stint, stored, policy);
    }
    this.#settle(stint);
    this.#stopTimer?.();
    const nextMs = stint.queue.nextAtMs();
    // One that is due now waits for others to end, which comes back here.
    const isLater = nextMs !== undefined && nextMs > nowMs;
    this.#stopTimer = isLater ? time.timers.after(nextMs - nowMs, () => this.poll()) : undefined;
  }

  #read(stint: Stint): void {
    const page = readEvents(this.#options.events.reader, stint.after, PAGE);
    for (const stored of page) if (this.#isHere(stored)) stint.queue.add(stored);
    stint.after = page.at(-1)?.id ?? stint.after;
    stint.isBehind = page.length === PAGE;
  }

  #try(stint: Stint, stored: StoredEvent, policy: EffectiveEvents): void {
    const { deliver, observer, time, log } = this.#options;
    const { event } = stored;
    const isWanted = (): boolean => this.#stint === stint && stint.open.has(stored);
    const told = (verdict: Verdict, why: string): void => {
      if (this.#stint !== stint) return;
      observer.eventTried(verdict);
      if (!this.#isHere(stored)) this.#forgetAbsent(stint);
      if (!isWanted()) {
        if (verdict === "taken") this.#taken.push(stored);
        this.#soon();
        return;
      }
      const fate = stint.queue.tried(stored, verdict, time.clock.monotonicMs());
      if (policy.logging) {
        const { kind, object, key, fn, target } = event;
        const result = verdict === "taken" ? {} : { why, fate: fate.kind };
        const called = `${target.cls}/${target.fn}`;
        const id = eventIdText(stored.id);
        log.info(`event ${verdict}`, { event: id, kind, object, key, fn, called, ...result });
      }
      if (fate.kind === "taken") this.#taken.push(stored);
      else if (fate.kind === "dead") this.#given.push({ stored, why });
      this.#soon();
    };
    stint.open.add(stored);
    const answers = stint.queue.answersTo(stored);
    if (event.depth <= policy.maxDepth) deliver({ stored, answers, isWanted }, policy, told);
    else told("refused", `a chain of triggered events is longer than ${policy.maxDepth}`);
  }

  /** Puts on record what became of events, all of a turn together. */
  #settle(stint: Stint): void {
    if (this.#isSettling) return;
    const { events, time, log } = this.#options;
    const { open, queue } = stint;
    this.#taken = this.#taken.filter((one) => open.has(one) || isStillWaiting(events.reader, one));
    this.#given = this.#given.filter(({ stored }) => open.has(stored));
    if (this.#taken.length + this.#given.length === 0) return;
    const taken = this.#taken.splice(0, PAGE);
    const given = this.#given.splice(0, PAGE);
    const undone = (): void => {
      this.#taken.push(...taken);
      this.#given.push(...given);
    };
    const told = (failure: GrpcFailure | undefined): void => {
      this.#isSettling = false;
      if (this.#stint !== stint) return;
      if (failure === undefined) {
        for (const stored of [...taken, ...given.map((one) => one.stored)]) {
          if (open.delete(stored)) queue.settled(stored);
        }
        this.#tellDead(stint, given);
        this.#soon();
        return;
      }
      log.warn("results of events are not recorded yet", { why: failure.message });
      undone();
      time.timers.after(AGAIN_MS, () => this.#soon());
    };
    this.#isSettling = true;
    try {
      events.run(this.#commandOf(stint, taken, given), told);
    } catch (cause: unknown) {
      // One that is given up has rotted since it was read.
      this.#isSettling = false;
      undone();
      throw cause;
    }
  }

  #commandOf(
    stint: Stint,
    taken: readonly StoredEvent[],
    given: readonly { readonly stored: StoredEvent; readonly why: string }[],
  ): OutboxCommand {
    const dead = given.map(({ stored, why }): DeadEvent => ({ id: stored.id, why }));
    const tooMany = Math.max(0, stint.dead.length + dead.length - DEAD_MAX);
    return {
      kind: "settle",
      taken: eventRanges(taken.map(({ id }) => id)),
      dead,
      forgotten: eventRanges(stint.dead.slice(0, tooMany)),
    };
  }

  #tellDead(
    stint: Stint,
    given: readonly { readonly stored: StoredEvent; readonly why: string }[],
  ): void {
    const { observer, log } = this.#options;
    for (const { stored, why } of given) {
      const { object, key, fn, kind, target } = stored.event;
      const called = `${target.cls}/${target.fn}`;
      const event = eventIdText(stored.id);
      log.warn("event delivery failed; stored as a dead letter", {
        event,
        kind,
        object,
        key,
        fn,
        called,
        why,
      });
      observer.eventDead();
      stint.dead.push(stored.id);
    }
    stint.dead.splice(0, Math.max(0, stint.dead.length - DEAD_MAX));
  }
}
