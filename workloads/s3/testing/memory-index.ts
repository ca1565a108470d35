import type { IndexChanges, IndexEffect, IndexFeed, IndexPosition } from "../index/feed.ts";
import {
  batchBytes,
  INDEX_LIMITS,
  checkBatch,
  checkKey,
  checkScan,
  IndexError,
  type Index,
  type IndexBatch,
  type IndexEntry,
  type IndexOutcome,
  type IndexPage,
  type IndexScan,
} from "../index/port.ts";

/** The feed keeps at least this many batches. */
const FEED_BATCHES = 2048;

/** A call that is about to take effect. */
export type IndexCall =
  | { readonly kind: "get"; readonly key: string }
  | { readonly kind: "scan"; readonly scan: IndexScan }
  | { readonly kind: "changes" }
  | { readonly kind: "commit"; readonly batch: IndexBatch };

/**
 * "unavailable" has no effect. The others make a commit throw OUTCOME_UNKNOWN: it has taken effect
 * ("applied"), never will ("lost"), or does when the test calls `landLate` ("late").
 */
export type IndexFault = "unavailable" | "applied" | "lost" | "late";

/**
 * An index in memory, for tests and the simulation. It enforces the limits of the port, and a test
 * can make any call wait or fail. The methods that end in `Now` bypass `intercept`.
 */
export class MemoryIndex implements Index, IndexFeed {
  /** Runs before each call. It may wait, use the index, and name a fault. */
  intercept?: (call: IndexCall) => IndexFault | undefined | Promise<IndexFault | undefined>;
  /** While true, batches that set an entry throw FULL. */
  isFull = false;
  /** Pages have at most this many entries, regardless of the caller's limit. */
  pageEntries = Infinity;
  #values = new Map<string, Uint8Array>();
  /** The keys of `#values` in the order of their UTF-8 bytes. */
  #keys: string[] = [];
  readonly #late: IndexBatch[] = [];
  /** Counts the calls of `restore`, each of which begins a history. */
  #restores = 0;
  #sequence = 0;
  /** The effects of the last batches, up to `#sequence`. */
  #effects: IndexEffect[] = [];

  get head(): IndexPosition {
    return { history: `history-${this.#restores}`, sequence: this.#sequence };
  }

  async changes(after: IndexPosition | undefined): Promise<IndexChanges> {
    if ((await this.intercept?.({ kind: "changes" })) !== undefined) throw unavailable();
    return this.changesNow(after);
  }

  changesNow(after: IndexPosition | undefined, batchesMax = Infinity): IndexChanges {
    const { head } = this;
    const behind = after?.history === head.history ? head.sequence - after.sequence : Infinity;
    if (behind < 0 || behind > this.#effects.length) return { kind: "gap", head };
    const effects: IndexEffect[] = [];
    let bytes = 0;
    for (const effect of this.#effects.slice(this.#effects.length - behind)) {
      bytes += batchBytes({ conditions: [], ...effect });
      if (bytes > INDEX_LIMITS.batchBytes || effects.length === batchesMax) break;
      effects.push(effect);
    }
    const through = { history: head.history, sequence: head.sequence - behind + effects.length };
    return { kind: "changes", effects, through, more: effects.length < behind };
  }

  /** Empties the feed, as a restart of all replicas does. */
  forgetChanges(): void {
    this.#effects = [];
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    if ((await this.intercept?.({ kind: "get", key })) !== undefined) throw unavailable();
    return this.getNow(key);
  }

  async scan(scan: IndexScan): Promise<IndexPage> {
    if ((await this.intercept?.({ kind: "scan", scan })) !== undefined) throw unavailable();
    return this.scanNow(scan);
  }

  async commit(batch: IndexBatch): Promise<IndexOutcome> {
    const fault = await this.intercept?.({ kind: "commit", batch });
    if (fault === undefined) return this.commitNow(batch);
    if (fault === "unavailable") throw unavailable();
    if (fault === "applied") this.commitNow(batch);
    if (fault === "late") this.#late.push(batch);
    throw new IndexError("OUTCOME_UNKNOWN", "the answer of the index was lost");
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /** Lets the next commit for which `matches` is true fail. Replaces `intercept`. */
  failCommit(fault: IndexFault, matches: (batch: IndexBatch) => boolean = () => true): void {
    let isDone = false;
    this.intercept = (call) => {
      if (isDone || call.kind !== "commit" || !matches(call.batch)) return undefined;
      isDone = true;
      return fault;
    };
  }

  /** Applies the batches that the fault "late" has held back. */
  landLate(): readonly IndexOutcome[] {
    return this.#late.splice(0).map((batch) => this.commitNow(batch));
  }

  getNow(key: string): Uint8Array | undefined {
    checkKey(key);
    return this.#values.get(key);
  }

  scanNow(scan: IndexScan): IndexPage {
    const limit = Math.min(checkScan(scan), this.pageEntries);
    const { prefix, after = "" } = scan;
    let at = Math.max(this.#positionOf(prefix), this.#positionOf(`${after}\0`));
    const entries: IndexEntry[] = [];
    for (; entries.length < limit; at += 1) {
      const key = this.#keys[at];
      const value = key?.startsWith(prefix) === true ? this.#values.get(key) : undefined;
      if (key === undefined || value === undefined) return { entries, more: false };
      entries.push({ key, value });
    }
    return { entries, more: true };
  }

  commitNow(batch: IndexBatch): IndexOutcome {
    checkBatch(batch);
    if (this.isFull && batch.set.length > 0) throw new IndexError("FULL", "the index is full");
    for (const { key, equals } of batch.conditions) {
      const value = this.#values.get(key);
      const holds =
        value === equals ||
        (value !== undefined && equals !== undefined && Buffer.compare(value, equals) === 0);
      if (!holds) return { committed: false, failed: key };
    }
    for (const { key, value } of batch.set) {
      if (!this.#values.has(key)) this.#keys.splice(this.#positionOf(key), 0, key);
      this.#values.set(key, new Uint8Array(value));
    }
    for (const key of batch.remove) {
      if (this.#values.delete(key)) this.#keys.splice(this.#positionOf(key), 1);
    }
    this.#sequence += 1;
    const length = this.#effects.push({ set: batch.set, remove: batch.remove });
    if (length === 2 * FEED_BATCHES) this.#effects = this.#effects.slice(FEED_BATCHES);
    return { committed: true };
  }

  /** All entries with this prefix, in order. Without a prefix it is a backup. */
  entries(prefix = ""): IndexEntry[] {
    return this.#keys.flatMap((key) => {
      const value = key.startsWith(prefix) ? this.#values.get(key) : undefined;
      return value === undefined ? [] : [{ key, value }];
    });
  }

  /** Replaces the content by a result of `entries`. */
  restore(entries: readonly IndexEntry[]): void {
    this.#values = new Map(entries.map(({ key, value }) => [key, value]));
    this.#keys = entries.map(({ key }) => key);
    [this.#restores, this.#sequence, this.#effects] = [this.#restores + 1, 0, []];
  }

  /** Returns to an earlier state of the same history, as older copies of the volumes do. */
  rollBack(entries: readonly IndexEntry[], { sequence }: IndexPosition): void {
    this.restore(entries);
    [this.#restores, this.#sequence] = [this.#restores - 1, sequence];
  }

  /** The position of the first key that is not below `key`. */
  #positionOf(key: string): number {
    let [low, high] = [0, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (isBelow(this.#keys[middle] ?? "", key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Compares by code points, which sort like UTF-8 bytes. UTF-16 units do not. */
function isBelow(a: string, b: string): boolean {
  let at = 0;
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at += 1;
  return (a.codePointAt(at) ?? -1) < (b.codePointAt(at) ?? -1);
}

function unavailable(): IndexError {
  return new IndexError("UNAVAILABLE", "the index does not answer");
}
