// One gateway at a time is the sweeper. It rewrites the election entry with a new token at every
// beat, and each of its batches is conditional on the current value. So a batch of a former sweeper
// cannot land, however late it arrives, and a restore of the index ends the term. Clocks decide
// only when another gateway takes over.
import { PlatformError } from "#api/base/index.ts";
import { STORE, STORE_KEY } from "#workloads/core/s3/layout/entries.ts";

import { IndexError } from "../index/port.ts";
import type {
  IndexBatch,
  IndexCondition,
  IndexEntry,
  IndexOutcome,
  IndexScan,
} from "../index/port.ts";
import { randomHex, type SweeperContext } from "./options.ts";
import { ELECTION, ELECTION_KEY } from "./records.ts";

/** The work of a term stops with this error once the term has ended. */
export class TermEndedError extends PlatformError {
  override readonly name = "TermEndedError";
  override readonly code = "TERM_ENDED";
}

/** The time during which this gateway is the sweeper. */
export class Term {
  /** Whether the index has refused a batch for lack of room. A successful renewal resets it. */
  isIndexFull = false;
  readonly #context: SweeperContext;
  /** Requires the store marker. A term that began on a full index may have no election entry. */
  readonly #marked: IndexCondition;
  /** The election entry as this gateway last wrote or adopted it. */
  #value: Uint8Array | undefined;
  #hasEnded = false;
  /** The start time of the last renewal that the index has confirmed. */
  #renewedMs: number;
  /** Batches run one at a time, because a renewal changes the condition of all others. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(context: SweeperContext, marker: Uint8Array, value: Uint8Array | undefined) {
    this.#context = context;
    this.#marked = { key: STORE_KEY, equals: marker };
    this.#value = value;
    this.#renewedMs = context.clock.monotonicMs();
  }

  /**
   * A pause as long as the lease also ends the term, because a restore may have brought its token
   * back meanwhile.
   */
  get hasEnded(): boolean {
    const { clock, settings } = this.#context;
    if (clock.monotonicMs() - this.#renewedMs >= settings.leaseMs) this.end();
    return this.#hasEnded;
  }

  end(): void {
    this.#hasEnded = true;
  }

  /** Throws TermEndedError if the term has ended. */
  check(): void {
    if (this.hasEnded) throw new TermEndedError("this gateway is no longer the sweeper");
  }

  /** Commits within the term. A full index fails the batch with the empty key. */
  commit(batch: Partial<IndexBatch>): Promise<IndexOutcome> {
    return this.#inTurn(() => this.#commit(batch));
  }

  /**
   * Writes a new token; any error ends the term. A full index accepts no token, and the term goes
   * on under the old one, because only removals can make room.
   */
  renew(): Promise<void> {
    return this.#inTurn(async () => {
      const value = ELECTION.encode({ holder: this.#context.id, token: randomHex(this.#context) });
      const askedMs = this.#context.clock.monotonicMs();
      const set = [{ key: ELECTION_KEY, value }];
      const outcome = await this.#commit({ set }).catch((cause: unknown) => {
        this.end();
        throw cause;
      });
      this.#renewedMs = askedMs;
      if (!outcome.committed) return;
      this.#value = value;
      this.isIndexFull = false;
    });
  }

  /** Lets another gateway take over at its next beat. */
  async resign(): Promise<void> {
    this.end();
    await this.#inTurn(() => {
      const conditions = [{ key: ELECTION_KEY, equals: this.#value }];
      return this.#context.index.commit({ conditions, set: [], remove: [ELECTION_KEY] });
    });
  }

  /** Yields all entries with a prefix, page by page. The pages are not one snapshot. */
  async *pages(prefix: string): AsyncGenerator<readonly IndexEntry[]> {
    const { index, settings } = this.#context;
    let scan: IndexScan = { prefix, limit: settings.pageEntries };
    for (;;) {
      this.check();
      const { entries, more } = await index.scan(scan);
      if (entries.length > 0) yield entries;
      if (!more) return;
      scan = { prefix, limit: scan.limit, after: entries.at(-1)?.key };
    }
  }

  /** Like `pages`, but returns one list. Only for kinds of entries that fit into memory. */
  async all(prefix: string): Promise<readonly IndexEntry[]> {
    const all: IndexEntry[] = [];
    for await (const page of this.pages(prefix)) all.push(...page);
    return all;
  }

  async #commit(batch: Partial<IndexBatch>): Promise<IndexOutcome> {
    this.check();
    const { conditions = [], set = [], remove = [] } = batch;
    const fenced = [{ key: ELECTION_KEY, equals: this.#value }, this.#marked, ...conditions];
    let outcome: IndexOutcome;
    try {
      outcome = await this.#context.index.commit({ conditions: fenced, set, remove });
    } catch (cause: unknown) {
      if (!(cause instanceof IndexError && cause.code === "FULL")) throw cause;
      this.isIndexFull = true;
      return { committed: false, failed: "" };
    }
    if (!outcome.committed && (outcome.failed === ELECTION_KEY || outcome.failed === STORE_KEY)) {
      this.end();
      this.check();
    }
    return outcome;
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work, work);
    this.#queue = result;
    return result;
  }
}

/** A gateway that waits for the sweeper to fall silent. */
export class Candidate {
  readonly #context: SweeperContext;
  /** The last token that `campaign` read, and when it first did. */
  #seen: { readonly token: string; readonly sinceMs: number } | undefined;

  constructor(context: SweeperContext) {
    this.#context = context;
  }

  /**
   * Takes over if the entry names no sweeper or this process, or has not changed for a lease.
   * An index without a store marker stays empty, because a restore needs it so.
   */
  async campaign(): Promise<Term | undefined> {
    const { index, clock, settings, id } = this.#context;
    const value = await index.get(ELECTION_KEY);
    if (value !== undefined) {
      const { holder, token } = ELECTION.decode(value);
      if (this.#seen?.token !== token) this.#seen = { token, sinceMs: clock.monotonicMs() };
      const isSilent = clock.monotonicMs() - this.#seen.sinceMs >= settings.leaseMs;
      if (holder !== id && !isSilent) return undefined;
    }
    const marker = await index.get(STORE_KEY);
    if (marker === undefined) return undefined;
    // Decoding refuses the index of a newer release, which may hold references of other kinds.
    STORE.decode(marker);
    const term = new Term(this.#context, marker, value);
    await term.renew();
    return term.hasEnded ? undefined : term;
  }
}
