// Turns the records of a Basic partition into the state of a Raft group, in place. Both shard types
// store objects, events, timers, invocations and the slot ledger alike, so only the idempotency
// records and the partition's own record change.
//
// Every function can be repeated after a crash. The partition is a Raft group from the one commit
// of `foundGroup` on; until then its own record holds the counters of the Basic shard.
import { assert, utf8Decode } from "#api/base/index.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { foundingBase, makeConfiguration } from "#workloads/core/grid/raft/index.ts";
import type { Store, StoreItem, StoreRange, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { readVersionFloor, rememberedKey, shardKey } from "#workloads/core/grid/store/index.ts";

import { baseKey, keyAfter, stateRanges } from "../raft/keys.ts";
import { GroupLog } from "../raft/log.ts";
import type { StateDigest } from "../raft/state-digest.ts";
import { encodeStateRecord } from "../raft/state.ts";
import { readCounters } from "../shards/basic/basic-records.ts";
import type { IdempotencyRecord } from "../shards/basic/idempotency-records.ts";
import {
  decodeIdempotencyRecord,
  IDEMPOTENCY_TTL_MS,
} from "../shards/basic/idempotency-records.ts";
import {
  levelOfFormat,
  decodeOutcome,
  encodeOutcome,
  PURGE_LEVEL,
} from "../shards/raft/raft-commands.ts";
import {
  decodeKeyRecord,
  encodeKeyRecord,
  encodeSealed,
  encodeTokenRecord,
  keysAfter,
  requestKey,
  tokenKey,
} from "../shards/raft/raft-records.ts";
import { STORED_KEYS_MIN } from "../shards/raft/stored-keys.ts";

/** The feature level of a converted group: replicas below it do not know its token floor. */
const CONVERTED_LEVEL = 8;
/** Records that are read in one turn of the event loop, and rewritten by one commit. */
export const SLICE_RECORDS = 1_000;
/** A slice ends early at this size. */
const SLICE_BYTES = 1 << 20;
/** Bytes of a partition's own keys before their name: shard number, empty id, kind. */
const KEY_HEAD_BYTES = 6;

/** One partition in one store. */
export interface PartitionRecords {
  readonly store: Store;
  /** The shard number, which is also the id of the group. */
  readonly number: number;
  /** Lets the event loop serve other work. Rejects to abort the conversion. */
  readonly nextTurn: () => Promise<void>;
}

/** The inputs of the founding commit other than the records. */
export interface Founding {
  readonly founder: MemberId;
  /** The digest of all records but the partition's own. `foundGroup` adds the tokens to it. */
  readonly state: StateDigest;
  /** The partition's time: objects that have expired by then stay expired. */
  readonly nowMs: number;
  /** The newest tokens that the Basic shard knows, by object. All other tokens become stale. */
  readonly tokens: Iterable<readonly [string, ExclusiveToken]>;
  /** Whether the group may read idempotency keys from the store, as older releases do not. */
  readonly mayStoreKeys: boolean;
}

type Stored = Pick<PartitionRecords, "store" | "number">;

/** Whether the store has ever held a Raft replica of the partition. */
export function hasGroup({ store, number }: Stored): boolean {
  return store.get(baseKey(number as GroupId)) !== undefined;
}

/** Whether a partition without a group has been written to. */
export function hasRecords({ store, number }: Stored): boolean {
  return store.get(shardKey(number)) !== undefined;
}

/** The record of a key that {@link rewriteKeys} has replaced, unless it has expired by `nowMs`. */
export function findRewrittenKey(
  { store, number }: Stored,
  key: string,
  nowMs: number,
): IdempotencyRecord | undefined {
  const stored = store.get(requestKey(number, key));
  if (stored === undefined) return undefined;
  const { fingerprint, slot, atMs, result } = decodeKeyRecord(stored.value);
  if (nowMs - atMs >= IDEMPOTENCY_TTL_MS) return undefined;
  const outcome = decodeOutcome(result);
  if (outcome.kind === "version-mismatch") return { fingerprint, slot, outcome };
  assert(outcome.kind === "done", "Basic stores only successes and version mismatches");
  const { version } = outcome;
  return { fingerprint, slot, outcome: { kind: "done", version, object: undefined } };
}

/** Counts the idempotency keys of the Basic shard, which may go on writing. */
export async function countKeys(records: PartitionRecords): Promise<number> {
  let count = 0;
  for await (const items of slices(records, basicKeys(records))) count += items.length;
  return count;
}

/** Reads every record, while the Basic shard may go on writing. Rejects with STORE_DAMAGED. */
export async function verifyRecords(records: PartitionRecords): Promise<void> {
  for (const range of stateRanges(records.number)) {
    // The store verifies the checksum of each record that it returns.
    for await (const _items of slices(records, range));
  }
}

/**
 * Replaces each idempotency record with Raft's, which expires at the same time. If the Basic shard
 * goes on writing, it must use {@link findRewrittenKey}, and its newest records remain.
 */
export async function rewriteKeys(
  records: PartitionRecords,
  digest?: {
    readonly noteWrites: (writes: readonly StoreWrite[]) => void;
    readonly catchUpIfBehind: () => Promise<void>;
  },
): Promise<void> {
  for await (const items of slices(records, basicKeys(records))) {
    const writes = items.flatMap((item) => rewrittenKey(records.number, item));
    digest?.noteWrites(writes);
    // A crash loses only a suffix of the unsynced commits, and the founding commit syncs them all.
    await records.store.commit(writes, { sync: false });
    await digest?.catchUpIfBehind();
  }
}

/** Durably commits the state record and the log's base. */
export async function foundGroup(records: PartitionRecords, founding: Founding): Promise<void> {
  const { store, number } = records;
  const counters = readCounters(store, number);
  // Event ids and session tokens contain Basic's index, so the log continues above it.
  const index = counters.index + 1;
  const tokens = [...founding.tokens].map(([id, token]) => {
    return { key: tokenKey(number, id), value: encodeTokenRecord(token), index };
  });
  const { state } = founding;
  for (const { key, value } of tokens) state.add(key, value);
  const storesKeys = founding.mayStoreKeys && hasManyKeys(records);
  const sealed = encodeSealed({
    objects: counters.objects,
    sessionTimeMs: founding.nowMs,
    timeMs: founding.nowMs,
    tokenFloor: counters.term,
    storesKeys,
  });
  const { bytes, digest } = state;
  const value = encodeStateRecord({ applied: index, bytes, digest, sealed });
  const hasFloor = readVersionFloor({ number, get: (key) => store.get(key) }) > 0;
  const least = hasFloor || storesKeys ? PURGE_LEVEL : CONVERTED_LEVEL;
  const level = Math.max(least, levelOfFormat(counters.callFormat));
  const base = { ...foundingBase(makeConfiguration([founding.founder]), level), index };
  const log = GroupLog.begin(store, number as GroupId, base);
  await store.commit([...tokens, { key: shardKey(number), value, index }, ...log.writes]);
}

function hasManyKeys({ store, number }: Stored): boolean {
  const source = { number, scan: (range: StoreRange) => store.scan(range) };
  return keysAfter(source, undefined, STORED_KEYS_MIN).length === STORED_KEYS_MIN;
}

function rewrittenKey(number: number, item: StoreItem): readonly StoreWrite[] {
  const { key, index, expiresAtMs } = item;
  const name = utf8Decode(key.subarray(KEY_HEAD_BYTES));
  assert(name !== undefined && expiresAtMs !== undefined, "a key has a name and an expiry time");
  const { fingerprint, slot, outcome } = decodeIdempotencyRecord(item.value);
  const result = encodeOutcome(
    outcome.kind === "done" ? { kind: "done", version: outcome.version, repeated: false } : outcome,
  );
  const atMs = expiresAtMs - IDEMPOTENCY_TTL_MS;
  const value = encodeKeyRecord({ fingerprint, slot, atMs, result });
  return [
    { key, value: undefined, index },
    { key: requestKey(number, name), value, index },
  ];
}

function basicKeys({ number }: Stored): StoreRange {
  return kindRange(rememberedKey(number, ""));
}

/** Returns the range of all records of a kind, given the kind's key with an empty name. */
function kindRange(start: Uint8Array): StoreRange {
  const end = Uint8Array.from(start);
  end[KEY_HEAD_BYTES - 1] = (start[KEY_HEAD_BYTES - 1] ?? 0) + 1;
  return { start, end };
}

/** The records of a range in slices, one per turn. It ends even if records keep being appended. */
export async function* slices(
  { store, nextTurn }: PartitionRecords,
  range: StoreRange,
): AsyncGenerator<readonly StoreItem[]> {
  for (let { start } = range; ;) {
    await nextTurn();
    const items: StoreItem[] = [];
    let bytes = 0;
    for (const item of store.scan({ start, end: range.end }, { limit: SLICE_RECORDS })) {
      items.push(item);
      bytes += item.value.byteLength;
      if (bytes >= SLICE_BYTES) break;
    }
    const last = items.at(-1);
    if (last === undefined) return;
    start = keyAfter(last.key);
    yield items;
    if (items.length < SLICE_RECORDS && bytes < SLICE_BYTES) return;
  }
}
