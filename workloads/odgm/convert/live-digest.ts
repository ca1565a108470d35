import type { Hasher } from "#api/base/index.ts";
import type { StoreWrite } from "#workloads/core/grid/store/index.ts";
import { shardKey } from "#workloads/core/grid/store/index.ts";

import { keyAfter, keyBytes, keyText, stateRanges } from "../raft/keys.ts";
import { StateDigest } from "../raft/state-digest.ts";
import { isIdempotencyRecord } from "../shards/basic/idempotency-records.ts";
import type { PartitionRecords } from "./records.ts";
import { SLICE_RECORDS, slices } from "./records.ts";

/** Written keys that are kept in memory before the rest of the scan is left to the pause. */
const WRITTEN_MAX = 200_000;

/**
 * Computes the state digest of a partition while its Basic shard writes. A scan adds the records in
 * key order. A record that is written meanwhile is left out, or taken out again, and `finish` adds
 * its last value. So the pause depends on the number of writes, not on the size of the partition.
 *
 * It must hear of every write, and the scan must not begin before all earlier writes are readable.
 * Basic's idempotency records are left out, because none remains in the end.
 */
export class LiveDigest {
  readonly #records: PartitionRecords;
  /** Invariant: the sum of the records before `#scannedTo` whose keys are not in `#written`. */
  readonly #sum: StateDigest;
  readonly #written = new Set<string>();
  /** The key at which the scan continues. Only `scan` advances it. */
  #scannedTo: string;
  /** Set if `noteWrites` could not read a record, and thrown by the scan. */
  #failure: { readonly cause: unknown } | undefined;

  constructor(records: PartitionRecords, hasher: Hasher) {
    this.#records = records;
    this.#sum = new StateDigest(hasher, { bytes: 0, digest: 0n });
    this.#scannedTo = keyText(keyAfter(shardKey(records.number)));
  }

  /** Must be called before these writes can be read. Never throws. */
  noteWrites(writes: readonly StoreWrite[]): void {
    for (const { key } of writes) {
      const text = keyText(key);
      if (this.#written.has(text) || isIdempotencyRecord(key)) continue;
      this.#written.add(text);
      if (text >= this.#scannedTo) continue;
      try {
        // This is the key's first write, so the store still has the value that the scan added.
        const scanned = this.#records.store.get(key);
        if (scanned !== undefined) this.#sum.remove(key, scanned.value);
      } catch (cause: unknown) {
        this.#failure = { cause };
      }
    }
  }

  /** Scans while the shard writes. Stops early once `writtenMax` keys have been written. */
  async scan(writtenMax = WRITTEN_MAX): Promise<void> {
    for (const { start: first, end } of stateRanges(this.#records.number)) {
      if (this.#scannedTo >= keyText(end) || this.#written.size >= writtenMax) continue;
      const start = this.#scannedTo > keyText(first) ? keyBytes(this.#scannedTo) : first;
      for await (const items of slices(this.#records, { start, end })) {
        for (const { key, value } of items) this.#addScanned(key, value);
        if (this.#written.size >= writtenMax) break;
      }
    }
    if (this.#failure !== undefined) throw this.#failure.cause;
  }

  #addScanned(key: Uint8Array, value: Uint8Array): void {
    const text = keyText(key);
    if (!this.#written.has(text) && !isIdempotencyRecord(key)) this.#sum.add(key, value);
    this.#scannedTo = `${text}\u0000`;
  }

  /** Returns the digest. Call it once, when the writes have ended and are all readable. */
  async finish(): Promise<StateDigest> {
    await this.scan(Number.POSITIVE_INFINITY);
    const { store, nextTurn } = this.#records;
    let count = 0;
    for (const text of this.#written) {
      const key = keyBytes(text);
      const stored = store.get(key);
      if (stored !== undefined) this.#sum.add(key, stored.value);
      count += 1;
      if (count % SLICE_RECORDS === 0) await nextTurn();
    }
    return this.#sum;
  }
}
