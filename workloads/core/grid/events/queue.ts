import { assert, backoffMs } from "#api/base/index.ts";

import type { EventTarget, StoredEvent } from "./event.ts";
import { eventIdText } from "./event.ts";

/**
 * How a try went. `failed`: the function says that it could not; `unreached`: it was not asked, or
 * the outcome is unknown; `refused`: it would say the same each time.
 */
export type Verdict = "taken" | "failed" | "unreached" | "refused";

/** What becomes of an event after a try. */
export type Fate =
  { readonly kind: "taken" | "dead" } | { readonly kind: "again"; readonly inMs: number };

/** First pause, doubled for each next one up to ... */
export const RETRY_MS = 250;
/** ... this. */
const RETRY_MS_MAX = 300_000;
/** Tries of what a function says that it could not do: for two minutes. */
export const FAILED_TRIES_MAX = 10;
/** Tries to reach it: for about an hour. */
export const UNREACHED_TRIES_MAX = 20;

interface Lane {
  readonly name: string;
  readonly events: StoredEvent[];
  tries: number;
  /** Tries that the function has answered: it could not. */
  answers: number;
  notBeforeMs: number;
  isRunning: boolean;
}

/** What becomes of an event whose try number `tries` (from 1) went like this. */
export function fateOf(verdict: Verdict, tries: number): Fate {
  if (verdict === "taken") return { kind: "taken" };
  const triesMax = verdict === "failed" ? FAILED_TRIES_MAX : UNREACHED_TRIES_MAX;
  if (verdict === "refused" || tries >= triesMax) return { kind: "dead" };
  return { kind: "again", inMs: backoffMs({ baseMs: RETRY_MS, maxMs: RETRY_MS_MAX }, tries - 1) };
}

/**
 * Which event is handed out next: those of one object and target one after the other, in their
 * order, all others together up to a bound. What fails is tried again after a pause that doubles
 * each time, and given up in the end; what comes behind it in its lane waits until then.
 */
export class EventQueue {
  private readonly lanes = new Map<string, Lane>();
  private readonly known = new Set<string>();
  private running = 0;

  /** Events that are here. */
  get size(): number {
    return this.known.size;
  }

  /** Behind what is there of its lane; one that is here already is not taken twice. */
  add(stored: StoredEvent): void {
    const id = eventIdText(stored.id);
    if (this.known.has(id)) return;
    this.known.add(id);
    const name = laneOf(stored);
    const lane = this.lanes.get(name);
    if (lane !== undefined) lane.events.push(stored);
    else {
      const rest = { tries: 0, answers: 0, notBeforeMs: 0, isRunning: false };
      this.lanes.set(name, { name, events: [stored], ...rest });
    }
  }

  /**
   * Forgets the events of which this does not hold, also those that are being tried: their results
   * must not be passed to {@link tried}.
   */
  keepOnly(isHere: (stored: StoredEvent) => boolean): void {
    for (const lane of this.lanes.values()) {
      const [first] = lane.events;
      // All of a lane are of one object.
      if (first === undefined || isHere(first)) continue;
      for (const stored of lane.events) this.settled(stored);
      if (lane.isRunning) this.running -= 1;
      this.lanes.delete(lane.name);
    }
  }

  /** What is to be tried now, at most so many at a time with those that are being tried. */
  take(nowMs: number, concurrentMax: number): readonly StoredEvent[] {
    const taken: StoredEvent[] = [];
    for (const lane of this.lanes.values()) {
      if (this.running >= concurrentMax) break;
      const [first] = lane.events;
      if (first === undefined || lane.isRunning || lane.notBeforeMs > nowMs) continue;
      lane.isRunning = true;
      lane.tries += 1;
      this.running += 1;
      taken.push(first);
    }
    return taken;
  }

  /** How the try of an event that was taken went. */
  tried(stored: StoredEvent, verdict: Verdict, nowMs: number): Fate {
    const name = laneOf(stored);
    const lane = this.lanes.get(name);
    assert(lane?.isRunning === true && lane.events[0] === stored, "an event that is being tried");
    this.running -= 1;
    lane.isRunning = false;
    if (verdict === "failed") lane.answers += 1;
    const fate = fateOf(verdict, lane.tries);
    if (fate.kind === "again") {
      lane.notBeforeMs = nowMs + fate.inMs;
      return fate;
    }
    lane.events.shift();
    lane.tries = lane.answers = 0;
    lane.notBeforeMs = 0;
    // To the end: lanes that have more take turns with the others.
    this.lanes.delete(name);
    if (lane.events.length > 0) this.lanes.set(name, lane);
    return fate;
  }

  /** How often the function has said of an event that is being tried that it could not. */
  answersTo(stored: StoredEvent): number {
    return this.lanes.get(laneOf(stored))?.answers ?? 0;
  }

  /** What became of the event is on record: it may be forgotten that it was here. */
  settled(stored: StoredEvent): void {
    this.known.delete(eventIdText(stored.id));
  }

  /** When the next try is due; undefined: none is, before one that runs has ended. */
  nextAtMs(): number | undefined {
    let next: number | undefined;
    for (const { isRunning, notBeforeMs } of this.lanes.values()) {
      if (!isRunning) next = Math.min(next ?? Infinity, notBeforeMs);
    }
    return next;
  }
}

/** Events of a class, not of an object, have one lane for each target, too. */
function laneOf({ event: { object, target } }: StoredEvent): string {
  return JSON.stringify([object ?? null, nameOf(target)]);
}

function nameOf({ cls, partition, object, fn }: EventTarget): readonly unknown[] {
  return [cls, partition, object ?? null, fn];
}
