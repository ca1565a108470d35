// The idempotency keys of a Raft partition after its `store-keys` command. They are read from the
// store, so memory, the start of a replica and the work of one command do not depend on their
// number. The records are those of the session table, which holds all keys in memory until then.
//
// An expired key counts as absent, and the purge removes its record later.
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import type {
  RequestIdentity,
  RequestOutcome,
  SessionTable,
} from "#workloads/core/grid/raft/index.ts";

import { EMPTY_BATCH, PURGE_STEP_RECORDS, type PurgeBatch } from "../purge.ts";
import {
  decodeKeyRecord,
  encodeKeyRecord,
  isRequestKey,
  keysAfter,
  requestKey,
} from "./raft-records.ts";

/**
 * A partition switches to stored keys when it has this many. With fewer, it keeps its feature
 * level.
 */
export const STORED_KEYS_MIN = 1_000;

/** Decides keyed requests as {@link SessionTable} does, by that table's time, without a limit. */
export class StoredKeys {
  readonly #table: Pick<SessionTable, "advance" | "timeMs">;
  readonly #ttlMs: number;

  constructor(table: Pick<SessionTable, "advance" | "timeMs">, ttlMs: number) {
    this.#table = table;
    this.#ttlMs = ttlMs;
  }

  /** See {@link SessionTable.apply}. */
  apply(
    entryMs: number,
    { key: name, fingerprint, slot }: Extract<RequestIdentity, { kind: "key" }>,
    writer: RecordWriter,
    execute: () => Uint8Array,
  ): RequestOutcome {
    this.#table.advance(entryMs);
    const key = requestKey(writer.number, name);
    const atMs = this.#table.timeMs;
    const known = this.#find(key, writer, atMs);
    if (known?.fingerprint === fingerprint) return { kind: "repeated", result: known.result };
    if (known !== undefined) return { kind: "mismatch" };
    const result = execute();
    writer.set(key, encodeKeyRecord({ fingerprint, slot, atMs, result }));
    return { kind: "executed", result };
  }

  /** Stores a key that arrives with its slot, unless an unexpired one has its name. */
  adopt(key: Uint8Array, value: Uint8Array, writer: RecordWriter): void {
    // The table's time does not advance in a partition that only receives slots.
    const nowMs = Math.max(this.#table.timeMs, decodeKeyRecord(value).atMs);
    if (this.#find(key, writer, nowMs) === undefined) writer.set(key, value);
  }

  /** Whether the record is that of an expired key. */
  isExpired(key: Uint8Array, value: Uint8Array): boolean {
    return isRequestKey(key) && this.#hasEnded(decodeKeyRecord(value), this.#table.timeMs);
  }

  /** The expired keys, for one pass of the purge. */
  *batches(reader: RecordReader): Generator<PurgeBatch> {
    let after: string | undefined;
    do {
      const found = keysAfter(reader, after, PURGE_STEP_RECORDS);
      after = found.at(PURGE_STEP_RECORDS - 1)?.name;
      const expired = found.filter((record) => this.#hasEnded(record, this.#table.timeMs));
      yield { ...EMPTY_BATCH, keys: expired.map(({ name }) => name) };
    } while (after !== undefined);
  }

  /** Removes these keys, except those that were used again after the leader had listed them. */
  purge(names: readonly string[], writer: RecordWriter): void {
    for (const name of names) {
      const key = requestKey(writer.number, name);
      if (this.#find(key, writer, this.#table.timeMs) === undefined) writer.set(key, undefined);
    }
  }

  #find(key: Uint8Array, reader: RecordReader, nowMs: number) {
    const stored = reader.get(key);
    const record = stored && decodeKeyRecord(stored.value);
    return record === undefined || this.#hasEnded(record, nowMs) ? undefined : record;
  }

  #hasEnded({ atMs }: { readonly atMs: number }, nowMs: number): boolean {
    return nowMs - atMs >= this.#ttlMs;
  }
}
