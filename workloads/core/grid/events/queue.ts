import { assert, backoffMs } from "#api/base/index.ts";

import { eventIdText, type EventTarget, type StoredEvent } from "./event.ts";

/**
 * The result of one delivery attempt. The values appear in logs and as a metric label.
 * - `taken`: the target function succeeded, which acknowledges the event.
 * - `failed`: the function returned an error. The event is retried.
 * - `unreached`: the function was not reached, or the outcome is unknown. The event is retried.
 * - `busy`: the target object had no turn for it, as while a durable call holds that object. The
 *   event is retried without limit.
 * - `refused`: a permanent error, which a retry would get again. The event is not retried.
 */
export type Verdict = "taken" | "failed" | "unreached" | "busy" | "refused";

/**
 * The next step for an event after a delivery attempt.
 * - `taken`: the event was acknowledged and is to be deleted from the outbox.
 * - `dead`: the event is to become a dead letter.
 * - `again`: the event is retried in `inMs` milliseconds.
 */
export type Fate =
  | { readonly kind: "taken" | "dead" }
  | { readonly kind: "again"; readonly inMs: number };

/** Delay before the first retry of an event. It doubles with every further retry. */
export const RETRY_MS = 250;
/** Upper limit of the delay between two delivery attempts. */
const RETRY_MS_MAX = 300_000;
/** Most attempts if the function returns errors. With the backoff they span about two minutes. */
export const FAILED_TRIES_MAX = 10;
/** Most attempts if the function is unreachable. With the backoff they span about an hour. */
export const UNREACHED_TRIES_MAX = 20;

/**
 * A FIFO of the events that share a source object and a target. Only its first event is ever
 * attempted, and the mutable fields describe that event. `finishAttempt` resets them when it
 * removes the event.
 */
interface Lane {
  readonly name: string;
  readonly target: TargetState;
  readonly events: StoredEvent[];
  /** Delivery attempts started for the first event. `startDue` increments it. */
  tries: number;
  /** Attempts of the first event with the verdict `failed`. `finishAttempt` increments it. */
  failures: number;
  /** Attempts of the first event with the verdict `busy`. `finishAttempt` increments it. */
  waits: number;
  /** Earliest time of the next attempt. `finishAttempt` sets it for a retry; 0 means at once. */
  notBeforeMs: number;
  /** True while the first event is being delivered: from `startDue` until `finishAttempt`. */
  isInFlight: boolean;
}

/** The events of one target function, across its lanes. */
interface TargetState {
  /** See {@link targetName}. */
  readonly name: string;
  /** Number of its events from `add` until `markSettled`. At 0 the state is dropped. */
  size: number;
  /** Number of its lanes whose `isInFlight` is true. */
  inFlight: number;
  /** True if its last verdict was `unreached` or `busy`. `finishAttempt` sets it. */
  isStalled: boolean;
}

/** The attempts of the first event of a lane. */
export interface EventProgress extends Readonly<
  Pick<Lane, "tries" | "notBeforeMs" | "isInFlight">
> {
  readonly stored: StoredEvent;
}

/**
 * Decides the next step for an event. `tries` counts its attempts, including this one, and `waits`
 * those of them with the verdict `busy`.
 */
export function fateOf(verdict: Verdict, tries: number, waits = 0): Fate {
  if (verdict === "taken") return { kind: "taken" };
  const triesMax = verdict === "failed" ? FAILED_TRIES_MAX : UNREACHED_TRIES_MAX;
  if (verdict === "refused" || tries - waits >= triesMax) return { kind: "dead" };
  return { kind: "again", inMs: backoffMs({ baseMs: RETRY_MS, maxMs: RETRY_MS_MAX }, tries - 1) };
}

/**
 * Schedules the delivery of events. Events with the same source object and target form a lane and
 * are delivered one at a time, in order. Different lanes run concurrently, up to a limit. A failed
 * event is retried with exponential backoff and blocks its lane until it is acknowledged or becomes
 * a dead letter. Targets that do not answer share half of the limit, because each of their attempts
 * can last until its timeout.
 */
export class EventQueue {
  /** The non-empty lanes by `laneKey`. The map's order is the round-robin order. */
  private readonly lanes = new Map<string, Lane>();
  /**
   * Ids of all events from `add` until `markSettled`. An id outlives the event's place in its lane,
   * so that reading the outbox again does not queue a delivered event a second time.
   */
  private readonly unsettledIds = new Map<string, TargetState>();
  /** The targets of the events in `unsettledIds`, by name. */
  private readonly targets = new Map<string, TargetState>();
  /** Number of lanes whose `isInFlight` is true. */
  private inFlight = 0;
  /** Ids of the events that must not start, from `hold` until `release`. */
  private readonly heldIds = new Set<string>();

  /** Number of events that were added and are not settled yet. */
  get size(): number {
    return this.unsettledIds.size;
  }

  /** Number of targets that have unsettled events. */
  get targetCount(): number {
    return this.targets.size;
  }

  /** Number of unsettled events for one {@link targetName}. */
  sizeOf(target: string): number {
    return this.targets.get(target)?.size ?? 0;
  }

  /** Appends an event to its lane. Ignores an event that was already added and is not settled. */
  add(stored: StoredEvent): void {
    const id = eventIdText(stored.id);
    if (this.unsettledIds.has(id)) return;
    const target = this.targetOf(stored);
    target.size += 1;
    this.unsettledIds.set(id, target);
    const name = laneKey(stored);
    const lane = this.lanes.get(name);
    if (lane !== undefined) lane.events.push(stored);
    else {
      const rest = { tries: 0, failures: 0, waits: 0, notBeforeMs: 0, isInFlight: false };
      this.lanes.set(name, { name, target, events: [stored], ...rest });
    }
  }

  private targetOf(stored: StoredEvent): TargetState {
    const name = targetName(stored);
    const target = this.targets.get(name) ?? { name, size: 0, inFlight: 0, isStalled: false };
    this.targets.set(name, target);
    return target;
  }

  private setInFlight(lane: Lane, isInFlight: boolean): void {
    const change = Number(isInFlight) - Number(lane.isInFlight);
    lane.isInFlight = isInFlight;
    lane.target.inFlight += change;
    this.inFlight += change;
  }

  /**
   * Drops the queued events for which `shouldKeep` is false, including those in flight. The caller
   * must not pass the results of dropped events to {@link finishAttempt}.
   */
  keepOnly(shouldKeep: (stored: StoredEvent) => boolean): void {
    for (const lane of this.lanes.values()) {
      const [first] = lane.events;
      // All events of a lane belong to one object, so the first event decides for the lane.
      if (first === undefined || shouldKeep(first)) continue;
      for (const stored of lane.events) this.markSettled(stored);
      this.setInFlight(lane, false);
      this.lanes.delete(lane.name);
    }
  }

  /**
   * Marks the first event of each due lane as in flight, and returns these events for delivery.
   * Stops when `concurrentMax` events are in flight, counting those of earlier calls.
   */
  startDue(nowMs: number, concurrentMax: number): readonly StoredEvent[] {
    const started = this.start(nowMs, concurrentMax, Math.floor(concurrentMax / 2));
    // A limit of 1 cannot be shared: stalled targets get it when no other event is due.
    return concurrentMax === 1 && this.inFlight === 0 ? this.start(nowMs, 1, 1) : started;
  }

  private start(nowMs: number, concurrentMax: number, stalledMax: number): readonly StoredEvent[] {
    const started: StoredEvent[] = [];
    let stalled = 0;
    for (const { isStalled, inFlight } of this.targets.values()) if (isStalled) stalled += inFlight;
    for (const lane of this.lanes.values()) {
      if (this.inFlight >= concurrentMax) break;
      const [first] = lane.events;
      if (first === undefined || lane.isInFlight || lane.notBeforeMs > nowMs) continue;
      if (this.heldIds.size > 0 && this.heldIds.has(eventIdText(first.id))) continue;
      if (lane.target.isStalled && stalled >= stalledMax) continue;
      if (lane.target.isStalled) stalled += 1;
      this.setInFlight(lane, true);
      lane.tries += 1;
      started.push(first);
    }
    return started;
  }

  /**
   * Records the verdict for an event from {@link startDue}. Schedules a retry or removes the event
   * from its lane, and returns that decision.
   */
  finishAttempt(stored: StoredEvent, verdict: Verdict, nowMs: number): Fate {
    const name = laneKey(stored);
    const lane = this.lanes.get(name);
    assert(lane?.isInFlight === true && lane.events[0] === stored, "an event that is being tried");
    this.setInFlight(lane, false);
    lane.target.isStalled = verdict === "unreached" || verdict === "busy";
    if (verdict === "failed") lane.failures += 1;
    if (verdict === "busy") lane.waits += 1;
    const fate = fateOf(verdict, lane.tries, lane.waits);
    if (fate.kind === "again") {
      lane.notBeforeMs = nowMs + fate.inMs;
      return fate;
    }
    lane.events.shift();
    lane.tries = lane.failures = lane.waits = 0;
    lane.notBeforeMs = 0;
    // Moves the lane to the end of the map, so that a long lane cannot starve the others.
    this.lanes.delete(name);
    if (lane.events.length > 0) this.lanes.set(name, lane);
    return fate;
  }

  /** Returns how many attempts of this in-flight event ended with the verdict `failed`. */
  failureCount(stored: StoredEvent): number {
    return this.lanes.get(laneKey(stored))?.failures ?? 0;
  }

  /** The attempts of an event; undefined unless it is the first of its lane. */
  progressOf(stored: StoredEvent): EventProgress | undefined {
    const lane = this.laneLedBy(stored);
    return lane && progressIn(lane);
  }

  /** The oldest event of each lane that has not started, unless it waits behind a failed one. */
  unstarted(): readonly StoredEvent[] {
    return [...this.lanes.values()].flatMap(({ events, tries, isInFlight }) =>
      tries === Number(isInFlight) ? (events[tries] ?? []) : [],
    );
  }

  /** The attempts of the first event of every lane. */
  progress(): readonly EventProgress[] {
    return [...this.lanes.values()].flatMap((lane) => progressIn(lane) ?? []);
  }

  /**
   * Ends the retry backoff of the event's lane. Earlier events of the lane are still delivered
   * first.
   */
  hasten(stored: StoredEvent): void {
    const lane = this.lanes.get(laneKey(stored));
    if (lane !== undefined) lane.notBeforeMs = 0;
  }

  /**
   * Keeps an event from starting while it is being cancelled, also if it is added later. Returns
   * false if it is in flight, or has a result that is not settled yet.
   */
  hold(stored: StoredEvent): boolean {
    const id = eventIdText(stored.id);
    const { events = [] } = this.lanes.get(laneKey(stored)) ?? {};
    const hasResult =
      this.unsettledIds.has(id) && !events.some((one) => eventIdText(one.id) === id);
    if (hasResult || this.laneLedBy(stored)?.isInFlight === true) return false;
    this.heldIds.add(id);
    return true;
  }

  /** Ends a {@link hold}, and drops the event if it was cancelled. */
  release(stored: StoredEvent, isCancelled: boolean): void {
    const id = eventIdText(stored.id);
    this.heldIds.delete(id);
    const lane = this.lanes.get(laneKey(stored));
    const at = lane?.events.findIndex((one) => eventIdText(one.id) === id) ?? -1;
    if (!isCancelled || lane === undefined || at < 0) return;
    this.markSettled(stored);
    lane.events.splice(at, 1);
    if (at === 0) lane.notBeforeMs = lane.failures = lane.waits = lane.tries = 0;
    if (lane.events.length === 0) this.lanes.delete(lane.name);
  }

  private laneLedBy(stored: StoredEvent): Lane | undefined {
    const lane = this.lanes.get(laneKey(stored));
    const first = lane?.events[0];
    return first && eventIdText(first.id) === eventIdText(stored.id) ? lane : undefined;
  }

  /** Forgets the event's id. Call it once the event's result is stored in the outbox. */
  markSettled(stored: StoredEvent): void {
    const id = eventIdText(stored.id);
    const target = this.unsettledIds.get(id);
    if (target === undefined) return;
    this.unsettledIds.delete(id);
    target.size -= 1;
    if (target.size === 0) this.targets.delete(target.name);
  }

  /**
   * Returns the earliest time at which an idle lane may start an attempt, which can be in the past.
   * Undefined if the queue is empty or all lanes are in flight.
   */
  nextDueMs(): number | undefined {
    let next: number | undefined;
    for (const { isInFlight, notBeforeMs } of this.lanes.values()) {
      if (!isInFlight) next = Math.min(next ?? Infinity, notBeforeMs);
    }
    return next;
  }
}

function progressIn({
  events: [stored],
  tries,
  notBeforeMs,
  isInFlight,
}: Lane): EventProgress | undefined {
  return stored && { stored, tries, notBeforeMs, isInFlight };
}

/** Identifies the function that an event calls, on any object. */
export function targetName({ event: { target } }: StoredEvent): string {
  return JSON.stringify([target.cls, target.fn]);
}

/** Identifies an event's lane. Events without a source object share one lane per target. */
function laneKey({ event: { object, target } }: StoredEvent): string {
  return JSON.stringify([object ?? null, targetKey(target)]);
}

function targetKey({ cls, partition, object, fn }: EventTarget): readonly unknown[] {
  return [cls, partition, object ?? null, fn];
}
