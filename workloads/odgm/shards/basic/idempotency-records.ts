// Deduplication of writes on a Basic shard. The outcome of a request with an idempotency key is
// stored in the same commit as its effect and kept for a day, so that a retry gets the same answer.
// Raft shards use workloads/core/grid/raft/sessions.ts instead.
//
// A record is a protobuf message with these fields:
//
//   1 request fingerprint    2 slot of the object
//   after a version mismatch:   3 expected version    4 actual version
//   after success:              5 new version         6 set to 1 if the response has the object
//   the object, if present:     7 its triggers        8 repeated entry { 1 key, 2 value }
import { assert, utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import type { Entry, Store, StoreItem, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { scanFields, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { RECORD_KIND, rememberedKey } from "#workloads/core/grid/store/index.ts";

import { refuse } from "../../base/errors.ts";
import type { StoredObject, WriteOutcome } from "../shard.ts";

/** How long an idempotency record is kept. A later retry runs as a new request. */
export const IDEMPOTENCY_TTL_MS = 86_400_000;

/** The identity of a request that carries an idempotency key, rather than a session number. */
export type KeyedIdentity = Extract<RequestIdentity, { kind: "key" }>;

/** The write outcomes that are stored and replayed to retries: success and version mismatch. */
export type DecidedOutcome = Extract<WriteOutcome, { kind: "done" | "version-mismatch" }>;

/** The stored outcome of a request with an idempotency key. */
export interface IdempotencyRecord {
  /** A hash of the request, which detects the reuse of a key for a different request. */
  readonly fingerprint: string;
  readonly slot: number;
  readonly outcome: DecidedOutcome;
}

interface PendingRecord {
  readonly record: IdempotencyRecord;
  readonly batch: number;
}

/** The idempotency records of one shard, including those whose commit is still in progress. */
export class IdempotencyRecords {
  readonly #shard: number;
  readonly #store: Store;
  /**
   * Records that are not durable yet, by idempotency key and in batch order. `add` inserts a
   * record, and `batchDurable` removes it once the store has it.
   */
  readonly #pending = new Map<string, PendingRecord>();

  constructor(shard: number, store: Store) {
    this.#shard = shard;
    this.#store = store;
  }

  /** Returns the record for an idempotency key; undefined if the key is new or has expired. */
  find(key: string): IdempotencyRecord | undefined {
    const pending = this.#pending.get(key);
    if (pending !== undefined) return pending.record;
    const stored = this.#store.get(rememberedKey(this.#shard, key));
    return stored === undefined ? undefined : decodeIdempotencyRecord(stored.value);
  }

  /**
   * Makes the outcome visible to {@link find} at once, and returns the store write for it. The
   * caller must commit that write in batch `at.batch`, together with the request's effect.
   */
  add(
    identity: KeyedIdentity,
    outcome: DecidedOutcome,
    at: { readonly batch: number; readonly index: number; readonly nowMs: number },
  ): StoreWrite {
    const { key, fingerprint, slot } = identity;
    const record = { fingerprint, slot, outcome };
    this.#pending.set(key, { record, batch: at.batch });
    return {
      key: rememberedKey(this.#shard, key),
      value: encodeRecord(record),
      index: at.index,
      expiresAtMs: at.nowMs + IDEMPOTENCY_TTL_MS,
    };
  }

  /**
   * Drops the in-memory copies of the records in this and earlier batches, which are now stored.
   */
  batchDurable(batch: number): void {
    for (const [key, pending] of this.#pending) {
      // The map is in batch order, so all remaining records belong to later batches too.
      if (pending.batch > batch) return;
      this.#pending.delete(key);
    }
  }
}

/** The answer to a request whose key has this record: its original answer, or KEY_REUSED. */
export function repeatedOutcome(
  identity: KeyedIdentity,
  { fingerprint, outcome }: IdempotencyRecord,
): WriteOutcome {
  if (fingerprint !== identity.fingerprint) {
    const text = `idempotency key "${identity.key}" was already used for another request`;
    return { kind: "refused", failure: refuse("KEY_REUSED", text) };
  }
  return outcome.kind === "done" ? { ...outcome, repeated: true } : outcome;
}

/** Whether a store key of a shard is the key of an idempotency record. */
export function isIdempotencyRecord(key: Uint8Array): boolean {
  return key[4] === 0 && key[5] === RECORD_KIND.remembered;
}

/** Returns the slot of the object that the request wrote. The record moves with that slot. */
export function slotOfIdempotencyRecord(value: Uint8Array): number {
  return decodeIdempotencyRecord(value).slot;
}

/** The slot of a record that holds a copy of its object; undefined for any other. */
export function slotOfCopy(value: Uint8Array): number | undefined {
  const { slot, outcome } = decodeIdempotencyRecord(value);
  return outcome.kind === "done" && outcome.object !== undefined ? slot : undefined;
}

/** The write that removes the copy of the object from a record, which keeps its expiry time. */
export function withoutCopy(item: StoreItem): StoreWrite {
  const { outcome: whole, ...head } = decodeIdempotencyRecord(item.value);
  const outcome = whole.kind === "done" ? { ...whole, object: undefined } : whole;
  return { ...item, key: Uint8Array.from(item.key), value: encodeRecord({ ...head, outcome }) };
}

function encodeRecord({ fingerprint, slot, outcome }: IdempotencyRecord): Uint8Array {
  const writer = new WireWriter().bytes(1, utf8Encode(fingerprint)).varint(2, slot);
  if (outcome.kind === "version-mismatch") {
    return writer.varint(3, outcome.expected).varint(4, outcome.actual).finish();
  }
  writer.varint(5, outcome.version);
  const { object } = outcome;
  if (object === undefined) return writer.finish();
  writer.varint(6, 1);
  if (object.event !== undefined) writer.bytes(7, object.event);
  for (const { key, value } of object.entries) {
    const entry = new WireWriter(value.byteLength + key.length + 16);
    writer.bytes(8, entry.bytes(1, utf8Encode(key)).bytes(2, value).finish());
  }
  return writer.finish();
}

/** Decodes the stored value of an idempotency record. */
export function decodeIdempotencyRecord(bytes: Uint8Array): IdempotencyRecord {
  let fingerprint: string | undefined;
  const numbers = new Map<number, number>();
  const entries: Entry[] = [];
  let event: Uint8Array | undefined;
  const isWellFormed = scanFields(bytes, (number, varint, value) => {
    if (number === 1) fingerprint = utf8Decode(value);
    else if (number === 7) event = value;
    else if (number === 8) entries.push(decodeEntry(value));
    else numbers.set(number, varint);
  });
  assert(
    isWellFormed && fingerprint !== undefined,
    "a stored record is well-formed: it had a checksum",
  );
  const slot = numbers.get(2) ?? 0;
  const expected = numbers.get(3);
  if (expected !== undefined) {
    const actual = numbers.get(4) ?? 0;
    return { fingerprint, slot, outcome: { kind: "version-mismatch", expected, actual } };
  }
  const version = numbers.get(5) ?? 0;
  const object: StoredObject | undefined =
    numbers.get(6) === 1 ? { version, entries, event } : undefined;
  return { fingerprint, slot, outcome: { kind: "done", version, object } };
}

function decodeEntry(bytes: Uint8Array): Entry {
  let key: string | undefined;
  let value: Uint8Array = new Uint8Array(0);
  scanFields(bytes, (number, _, field) => {
    if (number === 1) key = utf8Decode(field);
    else if (number === 2) value = field;
  });
  assert(key !== undefined, "a stored entry has a key");
  return { key, value };
}
