// The records that a Raft partition keeps in addition to its objects: sessions with their answers,
// requests with idempotency keys, and the newest token of exclusive calls. They have the empty id,
// so they sort before all objects. The kinds 0 to 3 belong to workloads/core/grid/store.
//
//   4 session   | settled below varint | last used varint |
//   5 answer    | session | u64 BE sequence |  ->  outcome
//   6 key       | fingerprint text | slot varint | time varint | outcome |
//   7 token     | object id |  ->  | term varint | sequence varint |
//   8 slots     the ledger of workloads/core/grid/moves
//   9 to 12     workloads/core/grid/events
//   15          the version floor of workloads/core/grid/store
//   16 to 23    workloads/core/grid/invocations
import { assert, utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { EVENT_RECORD, slotOfEvent } from "#workloads/core/grid/events/index.ts";
import {
  isInvocationRecord,
  RESTORED_KIND,
  slotOfInvocationRecord,
} from "#workloads/core/grid/invocations/index.ts";
import { recordKeyOf, type RecordSlots } from "#workloads/core/grid/moves/index.ts";
import type { KeyRecord, SessionHeader, SessionRecords } from "#workloads/core/grid/raft/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { RECORD_KIND, type StoreItem, type StoreRange } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { encodeToken, readToken } from "./raft-commands.ts";

import { DERIVED_KINDS } from "../slots.ts";

const SESSION = 4;
const ANSWER = 5;
const KEY = 6;
const TOKEN = 7;
const HEAD = 6;
const U32 = 0x1_0000_0000;

/** Key of a session. */
export function sessionKey(shard: number, session: string): Uint8Array {
  return recordKey(shard, SESSION, utf8Encode(session));
}

/** Key of an answer that a session remembers. */
export function answerKey(shard: number, session: string, sequence: number): Uint8Array {
  const name = utf8Encode(session);
  const rest = new Uint8Array(name.byteLength + 8);
  rest.set(name);
  const view = new DataView(rest.buffer);
  view.setUint32(name.byteLength, Math.floor(sequence / U32));
  view.setUint32(name.byteLength + 4, sequence % U32);
  return recordKey(shard, ANSWER, rest);
}

/** The store key of a request with an idempotency key. */
export function requestKey(shard: number, key: string): Uint8Array {
  return recordKey(shard, KEY, utf8Encode(key));
}

/** The store keys of all requests with an idempotency key. */
export function requestKeyRange(shard: number): StoreRange {
  return rangeOf(shard, KEY, KEY + 1);
}

/** Key of an object's newest token. */
export function tokenKey(shard: number, id: string): Uint8Array {
  return recordKeyOf(shard, TOKEN, id);
}

/** Encodes a session's record. */
export function encodeHeader(header: SessionHeader): Uint8Array {
  const writer = new ByteWriter();
  writer.varint(header.settledBelow);
  writer.varint(header.lastMs);
  return writer.finish();
}

/** Encodes the record of a request with an idempotency key. */
export function encodeKeyRecord(record: KeyRecord): Uint8Array {
  const writer = new ByteWriter();
  writer.text(record.fingerprint);
  writer.varint(record.slot);
  writer.varint(record.atMs);
  writer.bytes(record.result);
  return writer.finish();
}

/** Encodes a token's record. */
export function encodeTokenRecord(token: ExclusiveToken): Uint8Array {
  const writer = new ByteWriter();
  encodeToken(writer, token);
  return writer.finishShortLived();
}

/** Decodes a token's record. */
export function decodeTokenRecord(bytes: Uint8Array): ExclusiveToken {
  return readToken(new ByteReader(bytes));
}

/** The counters that a partition stores in the record of its state. */
export interface SealedCounters {
  readonly objects: number;
  /** The time of the session table. */
  readonly sessionTimeMs: number;
  /** The time at which objects are read; 0 until an object can expire. */
  readonly timeMs: number;
  /**
   * The highest term of the tokens that may lack a record, because a Basic shard issued them or a
   * purge may have removed them; 0 if there are none. A token of this or an earlier term is stale
   * unless the object's token record says otherwise.
   */
  readonly tokenFloor: number;
  /** Whether idempotency keys are read from the store; see stored-keys.ts. */
  readonly storesKeys: boolean;
  /** The log may hold data of erased objects up to this index. */
  readonly scrubbedIndex?: number;
}

/** Encodes the counters as varints. The last four are omitted if they are trailing zeros. */
export function encodeSealed(counters: SealedCounters): Uint8Array {
  const { timeMs, tokenFloor, storesKeys, scrubbedIndex = 0 } = counters;
  const writer = new ByteWriter();
  writer.varint(counters.objects);
  writer.varint(counters.sessionTimeMs);
  const optional = [timeMs, tokenFloor, Number(storesKeys), scrubbedIndex];
  while (optional.at(-1) === 0) optional.pop();
  for (const number of optional) writer.varint(number);
  return writer.finish();
}

/**
 * Decodes the counters that {@link encodeSealed} has encoded. An empty state has no bytes, and all
 * its counters are 0.
 */
export function decodeSealed(bytes: Uint8Array): SealedCounters {
  const reader = new ByteReader(bytes);
  const next = (): number => (reader.remaining === 0 ? 0 : reader.varint());
  const counters = { objects: next(), sessionTimeMs: next(), timeMs: next(), tokenFloor: next() };
  return { ...counters, storesKeys: next() > 0, scrubbedIndex: next() };
}

/** See `ShardSlots.earlyKinds`. */
export const EARLY_KINDS: readonly number[] = [KEY, TOKEN, ...DERIVED_KINDS];

/** Maps each of the partition's own records to the slot that it moves with. */
export const slotOfRecord: RecordSlots = (key, value) => {
  switch (key[HEAD - 1]) {
    case SESSION:
    case ANSWER:
    case RECORD_KIND.versionFloor:
    case RESTORED_KIND:
      return "last";
    case KEY:
      return decodeKeyRecord(value).slot;
    case TOKEN:
      return slotOf(xxh3, textOf(key.subarray(HEAD)));
    case EVENT_RECORD.waiting:
      return slotOfEvent(xxh3, value);
    default:
      return isInvocationRecord(key) ? slotOfInvocationRecord(key, value) : undefined;
  }
};

/** Whether the record is one of those that {@link readSessions} reads. */
export function isSessionRecord(key: Uint8Array): boolean {
  const kind = key[HEAD - 1] ?? 0;
  return kind >= SESSION && kind <= KEY;
}

/** Whether the record is that of an idempotency key. */
export function isRequestKey(key: Uint8Array): boolean {
  return key[HEAD - 1] === KEY;
}

interface SessionSource {
  readonly number: number;
  scan(range: StoreRange): Iterable<StoreItem>;
}

/** The ids and terms of up to `limit` token records after the object `after`. */
export function tokensAfter(
  source: SessionSource,
  after: string | undefined,
  limit: number,
): readonly { readonly id: string; readonly term: number }[] {
  const all = rangeOf(source.number, TOKEN, TOKEN + 1);
  const start = after === undefined ? all.start : tokenKey(source.number, `${after}\u0000`);
  const found = [];
  for (const { key, value } of source.scan({ start, end: all.end })) {
    found.push({ id: textOf(key.subarray(HEAD)), term: decodeTokenRecord(value).term });
    if (found.length === limit) break;
  }
  return found;
}

/** The names and times of up to `limit` idempotency keys after the key `after`. */
export function keysAfter(
  source: SessionSource,
  after: string | undefined,
  limit: number,
): readonly { readonly name: string; readonly atMs: number }[] {
  const all = requestKeyRange(source.number);
  const start = after === undefined ? all.start : requestKey(source.number, `${after}\u0000`);
  const found = [];
  for (const { key, value } of source.scan({ start, end: all.end })) {
    found.push({ name: textOf(key.subarray(HEAD)), atMs: decodeKeyRecord(value).atMs });
    if (found.length === limit) break;
  }
  return found;
}

/** All sessions and keys of a partition. The keys are read while they are iterated, once. */
export function readSessions(source: SessionSource, timeMs: number): SessionRecords {
  const sessions: (readonly [string, SessionHeader])[] = [];
  const results: (readonly [string, number, Uint8Array])[] = [];
  for (const { key, value } of source.scan(rangeOf(source.number, SESSION, KEY))) {
    const rest = key.subarray(HEAD);
    switch (key[HEAD - 1]) {
      case SESSION:
        sessions.push([textOf(rest), decodeHeader(value)]);
        break;
      case ANSWER: {
        const view = new DataView(rest.buffer, rest.byteOffset, rest.byteLength);
        const at = rest.byteLength - 8;
        const sequence = view.getUint32(at) * U32 + view.getUint32(at + 4);
        results.push([textOf(rest.subarray(0, at)), sequence, new Uint8Array(value)]);
        break;
      }
      default:
    }
  }
  return { timeMs, sessions, results, keys: readKeys(source) };
}

function* readKeys(source: SessionSource): Iterable<readonly [string, KeyRecord]> {
  for (const { key, value } of source.scan(rangeOf(source.number, KEY, TOKEN))) {
    if (key[HEAD - 1] === KEY) yield [textOf(key.subarray(HEAD)), decodeKeyRecord(value)];
  }
}

/** The range of the record kinds from `first` up to, but not including, `end`. */
function rangeOf(shard: number, first: number, end: number): StoreRange {
  const nothing = new Uint8Array(0);
  return { start: recordKey(shard, first, nothing), end: recordKey(shard, end, nothing) };
}

function decodeHeader(bytes: Uint8Array): SessionHeader {
  const reader = new ByteReader(bytes);
  const settledBelow = reader.varint();
  return { settledBelow, lastMs: reader.varint() };
}

/** Decodes a record that {@link encodeKeyRecord} has encoded. */
export function decodeKeyRecord(bytes: Uint8Array): KeyRecord {
  const reader = new ByteReader(bytes);
  const fingerprint = reader.text(reader.remaining);
  const slot = reader.varint();
  const atMs = reader.varint();
  return { fingerprint, slot, atMs, result: reader.bytes(reader.remaining).slice() };
}

function recordKey(shard: number, kind: number, rest: Uint8Array): Uint8Array {
  const key = new Uint8Array(HEAD + rest.byteLength);
  new DataView(key.buffer).setUint32(0, shard);
  key[HEAD - 1] = kind;
  key.set(rest, HEAD);
  return key;
}

function textOf(bytes: Uint8Array): string {
  const text = utf8Decode(bytes);
  assert(text !== undefined, "names in keys are UTF-8");
  return text;
}
