import type { Hasher } from "#api/base/index.ts";
import { shardKey, type StoreRange, type StoreWrite } from "#workloads/core/grid/store/index.ts";

import { keyAfter, keyBytes, keyText, stateRanges } from "../raft/keys.ts";
import { StateDigest } from "../raft/state-digest.ts";
import { isIdempotencyRecord } from "../shards/basic/idempotency-records.ts";
import { SLICE_RECORDS, slices, type PartitionRecords } from "./records.ts";

/** When this many keys have been written, the scan catches up with them before it continues. */
const WRITTEN_MAX = 10_000;

/** The dependencies of a {@link LiveDigest} other than the records. */
export interface LiveDigestOptions {
  readonly hasher: Hasher;
  /** Resolves once all writes that were noted before the call can be read. */
  readonly drain: () => Promise<void>;
  readonly writtenMax?: number;
}

/**
 * Computes the state digest of a partition while its Basic shard writes. A scan adds the records in
 * key order. A record that is written meanwhile is left out, or taken out again, and `catchUp` adds
 * its new value. So neither memory nor the pause depends on the size of the partition.
 *
 * It must be notified of every write, and the scan must not begin before all earlier writes are
 * readable. Basic's idempotency records are left out, because none remains in the end.
 */
export class LiveDigest {
  readonly #records: PartitionRecords;
  readonly #options: LiveDigestOptions;
  /** Invariant: the sum of the records before `#scannedTo` whose keys are not in `#written`. */
  readonly #sum: StateDigest;
  /** The round of each key's last write. `noteWrites` adds keys, and `#addWritten` removes them. */
  readonly #written = new Map<string, number>();
  /** `catchUp` begins a new round, to tell the writes that it has waited for from later ones. */
  #round = 0;
  /** The key at which the scan continues. Only the scan advances it. */
  #scannedTo: string;
  /** Set if `noteWrites` could not read a record, and thrown by `finish` and by the scan. */
  #failure: { readonly cause: unknown } | undefined;

  constructor(records: PartitionRecords, options: LiveDigestOptions) {
    this.#records = records;
    this.#options = options;
    this.#sum = new StateDigest(options.hasher, { bytes: 0, digest: 0n });
    this.#scannedTo = keyText(keyAfter(shardKey(records.number)));
  }

  /** Must be called before these writes can be read. Never throws. */
  noteWrites(writes: readonly StoreWrite[]): void {
    for (const { key } of writes) {
      const text = keyText(key);
      if (isIdempotencyRecord(key)) continue;
      const isInSum = !this.#written.has(text) && text < this.#scannedTo;
      this.#written.set(text, this.#round);
      if (!isInSum) continue;
      try {
        // No other write of the key is pending, so the store has the value that is in the sum.
        const scanned = this.#records.store.get(key);
        if (scanned !== undefined) this.#sum.remove(key, scanned.value);
      } catch (cause: unknown) {
        this.#failure = { cause };
      }
    }
  }

  /** Scans the whole partition while the shard writes. */
  async scan(): Promise<void> {
    for (const range of stateRanges(this.#records.number)) {
      while (this.#scannedTo < keyText(range.end)) {
        await this.#scanSome(range);
        await this.catchUpIfBehind();
      }
    }
    if (this.#failure !== undefined) throw this.#failure.cause;
  }

  /**
   * Scans at least one slice, and continues until the range ends or too many keys have been
   * written.
   */
  async #scanSome({ start: first, end }: StoreRange): Promise<void> {
    const start = this.#scannedTo > keyText(first) ? keyBytes(this.#scannedTo) : first;
    let isFirst = true;
    for await (const items of slices(this.#records, { start, end })) {
      if (!isFirst && this.#isBehind) return;
      isFirst = false;
      for (const { key, value } of items) this.#addScanned(key, value);
    }
    this.#scannedTo = keyText(end);
  }

  get #isBehind(): boolean {
    return this.#written.size >= (this.#options.writtenMax ?? WRITTEN_MAX);
  }

  /** Calls {@link catchUp} if too many keys have been written. */
  async catchUpIfBehind(): Promise<void> {
    if (this.#isBehind) await this.catchUp();
  }

  /** Adds the records that were written so far. It must not run at the same time as `scan`. */
  async catchUp(): Promise<void> {
    const round = this.#round;
    this.#round += 1;
    await this.#options.drain();
    await this.#addWritten(round);
  }

  #addScanned(key: Uint8Array, value: Uint8Array): void {
    const text = keyText(key);
    if (!this.#written.has(text) && !isIdempotencyRecord(key)) this.#sum.add(key, value);
    this.#scannedTo = `${text}\u0000`;
  }

  /** Returns the digest. Call it after `scan`, when the writes have ended and are all readable. */
  async finish(): Promise<StateDigest> {
    await this.#addWritten(this.#round);
    if (this.#failure !== undefined) throw this.#failure.cause;
    return this.#sum;
  }

  /** Forgets the keys last written in this round or earlier, whose writes must be readable. */
  async #addWritten(round: number): Promise<void> {
    const { store, nextTurn } = this.#records;
    let count = 0;
    for (const text of [...this.#written.keys()]) {
      count += 1;
      if (count % SLICE_RECORDS === 0) await nextTurn();
      if ((this.#written.get(text) ?? 0) > round) continue;
      const key = keyBytes(text);
      // A key that the scan has not reached yet is left for the scan to add.
      const stored = text < this.#scannedTo ? store.get(key) : undefined;
      if (stored !== undefined) this.#sum.add(key, stored.value);
      this.#written.delete(text);
    }
  }
}
