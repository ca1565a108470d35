import type { EventId, StoredEvent } from "./event.ts";
import { targetName, type EventQueue } from "./queue.ts";

/** Queued events that the targets share equally. A target at its share gets no further page. */
const WINDOW_EVENTS = 1_000;
/** The minimum number of queued events that each target may have. */
const SHARE_MIN = 10;
/** No page is read while this many events are queued, which takes dozens of blocked targets. */
const QUEUED_EVENTS_MAX = 10_000;
/** Events in one read of the outbox. */
const PAGE_EVENTS = 200;
/** Targets with a cursor of their own that get a page in one step. */
const TARGETS_PER_STEP = 4;

/** The outbox that {@link OutboxCursors} reads. */
export interface EventPages {
  /** Up to `limit` events in order, after the id `after` or from the start. */
  readonly read: (after: EventId | undefined, limit: number) => readonly StoredEvent[];
  /** Events for which this is false are passed over until the next rewind. */
  readonly isDeliverable: (stored: StoredEvent) => boolean;
}

/**
 * Fills a queue from an outbox, so that the backlog of one target does not keep back the events of
 * others. The main cursor reads every event once. When it finds a target that has its share of the
 * queue, it leaves a cursor for that target behind and passes over its events. That cursor follows
 * as the target's events are settled, and is dropped at the end of the outbox. So the events of
 * each target are queued in the order of the outbox.
 */
export class OutboxCursors {
  private readonly queue: EventQueue;
  private readonly pages: EventPages;
  /** Id of the last event that the main cursor has read; undefined to read from the start. */
  private main: EventId | undefined;
  /** True if events may follow `main`. Set by `noteEvents`, and cleared by a short page. */
  private hasUnread = true;
  /** The cursors of the targets that are behind, by name. The order is the round-robin order. */
  private readonly behind = new Map<string, EventId | undefined>();

  constructor(queue: EventQueue, pages: EventPages) {
    this.queue = queue;
    this.pages = pages;
  }

  /** Notes that events were appended to the outbox. */
  noteEvents(): void {
    this.hasUnread = true;
  }

  /** Reads the outbox from the start again. */
  rewind(): void {
    this.main = undefined;
    this.hasUnread = true;
    this.behind.clear();
  }

  /** Reads a bounded number of pages. Returns true if another step would read more. */
  step(): boolean {
    if (this.queue.size >= QUEUED_EVENTS_MAX) return false;
    for (const target of this.targetsWithRoom().slice(0, TARGETS_PER_STEP)) this.catchUp(target);
    if (this.hasUnread) this.readMain();
    return this.hasUnread || this.targetsWithRoom().length > 0;
  }

  private readMain(): void {
    const page = this.pages.read(this.main, PAGE_EVENTS);
    for (const stored of page) {
      const target = targetName(stored);
      if (!this.behind.has(target) && this.pages.isDeliverable(stored)) {
        if (this.hasRoom(target)) this.queue.add(stored);
        else this.behind.set(target, this.main);
      }
      this.main = stored.id;
    }
    this.hasUnread = page.length === PAGE_EVENTS;
  }

  /** It may overtake the main cursor, because the queue ignores an event that it already has. */
  private catchUp(target: string): void {
    const page = this.pages.read(this.behind.get(target), PAGE_EVENTS);
    for (const stored of page) {
      if (targetName(stored) === target && this.pages.isDeliverable(stored)) this.queue.add(stored);
    }
    this.behind.delete(target);
    if (page.length === PAGE_EVENTS) this.behind.set(target, page.at(-1)?.id);
  }

  private targetsWithRoom(): readonly string[] {
    return [...this.behind.keys()].filter((target) => this.hasRoom(target));
  }

  private hasRoom(target: string): boolean {
    const share = Math.max(SHARE_MIN, WINDOW_EVENTS / Math.max(1, this.queue.targetCount));
    return this.queue.sizeOf(target) < share;
  }
}
