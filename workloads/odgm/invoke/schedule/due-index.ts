import type { ListedInvocation } from "#workloads/core/grid/invocations/index.ts";
import {
  AHEAD_MS_MAX,
  INVOCATION_KINDS,
  mayBeDueEarly,
  parseIndexKey,
  timeText,
} from "#workloads/core/grid/invocations/index.ts";
import { recordKeyOf, type RecordReader } from "#workloads/core/grid/moves/index.ts";

/** The maximum number of entries that one cursor reads in one event-loop turn. */
export const PAGE_MAX = 256;
const START: ListedInvocation = { id: "", atMs: 0 };

/**
 * A request to reread the entries that found no room, until `stopsAt` reports that the room has run
 * out again.
 */
interface Refill {
  readonly from: ListedInvocation;
  readonly stopsAt: (next: ListedInvocation) => boolean;
}

/**
 * Finds the due entries in one index of a partition's pending calls. Calls stay in their index
 * while they run or wait, so it is never read from its start for a new one. An entry is offered
 * when it is written or becomes due, and again whenever the slow periodic scan (the patrol) reaches
 * it.
 */
export class DueIndex {
  readonly #reader: RecordReader;
  readonly #kind: number;
  readonly #offer: (listed: ListedInvocation, isWritten: boolean) => void;
  /** Entries that were written since the last `read`. */
  readonly #written: ListedInvocation[] = [];
  /** The cursor that follows the clock. The entries before it have been offered. */
  #front = START;
  /**
   * The position of a cyclic scan of the due entries, which finds calls whose attempt ended without
   * a write.
   */
  #patrol = START;
  /**
   * The position of a cyclic scan of the future entries, which finds calls that a wrong clock has
   * stored there, and workflows whose code has changed.
   */
  #ahead = START;
  readonly #refills = new Set<Refill>();
  #nextDueMs = 0;

  constructor(
    reader: RecordReader,
    kind: number,
    offer: (listed: ListedInvocation, isWritten: boolean) => void,
  ) {
    this.#reader = reader;
    this.#kind = kind;
    this.#offer = offer;
  }

  /** The time at which `read` next has work. */
  get nextDueMs(): number {
    return this.#refills.size > 0 || this.#written.length > 0 ? 0 : this.#nextDueMs;
  }

  /** Notes an entry that was written. Ignores the keys of other indexes. */
  note(key: Uint8Array): void {
    if (key[5] === this.#kind) this.#written.push(parseIndexKey(key));
  }

  /** Offers all due entries again, a page per `read`. */
  rewind(): void {
    this.#front = START;
    this.#nextDueMs = 0;
  }

  /** Offers the entries from this one on again. */
  refill(from: ListedInvocation, stopsAt: (next: ListedInvocation) => boolean): void {
    this.#refills.add({ from, stopsAt });
  }

  /** Offers the written entries, and a page of those that have become due. */
  read(nowMs: number): void {
    const [refill] = this.#refills;
    if (refill !== undefined) {
      this.#refills.delete(refill);
      const { next, nextDueMs } = this.#page(refill.from, nowMs);
      if (nextDueMs <= nowMs && !refill.stopsAt(next)) this.refill(next, refill.stopsAt);
    }
    for (const listed of this.#written.splice(0)) {
      this.#offer(listed, true);
      if (listed.atMs <= nowMs) continue;
      this.#nextDueMs = Math.min(this.#nextDueMs, listed.atMs);
      // The clock was set back.
      if (listed.atMs <= this.#front.atMs) this.#front = { id: "", atMs: listed.atMs };
    }
    if (this.#nextDueMs > nowMs) return;
    // If the page is damaged, the next patrol tries again.
    this.#nextDueMs = Number.POSITIVE_INFINITY;
    ({ next: this.#front, nextDueMs: this.#nextDueMs } = this.#page(this.#front, nowMs));
  }

  /** Offers one page of due entries again, and advances to the next page. */
  patrol(nowMs: number): void {
    this.#nextDueMs = 0;
    const { next, nextDueMs } = this.#page(this.#patrol, nowMs);
    this.#patrol = nextDueMs <= nowMs ? next : START;
  }

  /**
   * Checks up to `limit` future entries, continuing where the last call stopped. Returns their
   * number.
   */
  patrolAhead(nowMs: number, limit: number): number {
    // Other code makes a workflow due at once, however short its pause is.
    const leadMs = this.#kind === INVOCATION_KINDS.waiting ? AHEAD_MS_MAX : 1;
    const first = { id: "", atMs: Math.floor(nowMs) + leadMs };
    const page: ListedInvocation[] = [];
    for (const { key } of this.#scan(this.#ahead.atMs < first.atMs ? first : this.#ahead)) {
      if (page.push(parseIndexKey(key)) === limit) break;
    }
    this.#ahead = page.length === limit ? after(page, START) : START;
    for (const listed of page) if (mayBeDueEarly(listed.id)) this.#offer(listed, false);
    return page.length;
  }

  #scan(from: ListedInvocation): ReturnType<RecordReader["scan"]> {
    const { number } = this.#reader;
    const start = recordKeyOf(number, this.#kind, `${timeText(from.atMs)}${from.id}`);
    return this.#reader.scan({ start, end: recordKeyOf(number, this.#kind + 1, "") });
  }

  #page(from: ListedInvocation, nowMs: number) {
    const page: ListedInvocation[] = [];
    let nextDueMs = Number.POSITIVE_INFINITY;
    for (const { key } of this.#scan(from)) {
      const listed = parseIndexKey(key);
      if (listed.atMs > nowMs || page.length === PAGE_MAX) {
        nextDueMs = listed.atMs;
        break;
      }
      page.push(listed);
    }
    for (const listed of page) this.#offer(listed, false);
    return { next: after(page, from), nextDueMs };
  }
}

/** The position after the page, or `otherwise` if it is empty. */
function after(page: readonly ListedInvocation[], otherwise: ListedInvocation): ListedInvocation {
  const last = page.at(-1);
  return last ? { id: `${last.id}\0`, atMs: last.atMs } : otherwise;
}
