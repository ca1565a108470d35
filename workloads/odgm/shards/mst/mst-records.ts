// Converts between the wire format, the merge core and the store for Mst shards.
//
//   shard record: 1 index | 2 high-water mark of the clock | 3 ack | 4 cut | 5 joined | 6 emptying:
//                 0 no, 1 yes, 2 what is removed is set aside (mst-remains.ts) | 7 since
//
// A register holds an encoded oprc.ValData as it came; of the other kinds the core sees the data
// alone. The trigger configuration of an object is the register of the empty entry key.
import { assert } from "#api/base/index.ts";
import type {
  CellKind,
  EntrySet,
  MergeWrite,
  ObjectState,
} from "#workloads/core/grid/merge/index.ts";
import {
  digestInput,
  objectExists,
  objectVersion,
  visibleEntries,
} from "#workloads/core/grid/merge/index.ts";
import type { DurableMark } from "#workloads/core/grid/mst/index.ts";
import type { Entry, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { scanFields, WireWriter } from "#workloads/core/net/protobuf/index.ts";

import { xxh128Text } from "#workloads/platform/hash/index.ts";

import { mayGrow as asksForRoom } from "../objects.ts";
import type { StoredObject, WriteOutcome } from "../shard.ts";
import { automergeDocuments } from "./documents.ts";
import type { ReplicaGroup } from "./replica-group.ts";

/** The state that a shard stores in addition to its objects. */
export interface MstCounters {
  readonly index: number;
  readonly highWater: number;
  readonly mark: DurableMark;
  /** Whether the stored objects are obsolete and are being removed or set aside. */
  readonly emptying: Emptying;
  /** The generation in which the stored replica was assigned; see `ReplicaGroup.since`. */
  readonly since: number;
}

/** See {@link MstCounters.emptying}. */
export type Emptying = (typeof EMPTYING)[number];
const EMPTYING = ["no", "removing", "setting-aside"] as const;

/** The mark of a replica that has not pulled any data yet. */
export const BLANK_MARK: DurableMark = { ack: 0, cut: 0, joined: false };

/**
 * Returns the initial counters. A founder of the partition need not catch up, but a replica that
 * joins later must.
 */
export function firstCounters(group: ReplicaGroup): MstCounters {
  const isFounder =
    group.members.length === 1 ||
    (group.founded === 0n ? group.generation <= 1n : group.founded === group.generation);
  const mark = { ...BLANK_MARK, joined: isFounder };
  return { index: 0, highWater: 0, mark, emptying: "no", since: Number(group.since) };
}

/**
 * Whether the stored data is obsolete: it is being removed, or belongs to a replica that the others
 * have continued without.
 */
export function isLeftover({ emptying, since }: MstCounters, group: ReplicaGroup): boolean {
  return emptying !== "no" || since < Number(group.since);
}

/** Encodes the counters as the shard record. */
export function encodeCounters(counters: MstCounters): Uint8Array {
  return new WireWriter()
    .varint(1, counters.index)
    .varint(2, counters.highWater)
    .varint(3, counters.mark.ack)
    .varint(4, counters.mark.cut)
    .varint(5, counters.mark.joined ? 1 : 0)
    .varint(6, EMPTYING.indexOf(counters.emptying))
    .varint(7, counters.since)
    .finish();
}

/** Decodes the shard record. */
export function decodeCounters(bytes: Uint8Array): MstCounters {
  const values = [0, 0, 0, 0, 0, 0, 0];
  const whole = scanFields(bytes, (number, varint) => {
    if (number >= 1 && number <= 7) values[number - 1] = varint;
  });
  assert(whole, "a stored shard record is well-formed: it had a checksum");
  const [index = 0, highWater = 0, ack = 0, cut = 0, joined = 0, emptying = 0, since = 0] = values;
  const mark = { ack, cut, joined: joined === 1 };
  return { index, highWater, mark, emptying: EMPTYING[emptying] ?? "no", since };
}

const CRDT_MAP = 1;
const EVENT = "";

/** Converts a write request to the form of the merge core. */
export function mergeWriteOf(write: ObjectWrite, kinds: ReadonlyMap<string, CellKind>): MergeWrite {
  if (write.kind === "delete") return { kind: "delete" };
  const { ttlMs, entryTtls = [] } = write.terms ?? {};
  const initial = new Set(write.initial);
  const sets: EntrySet[] = write.sets.map((entry) => {
    const ttl = entryTtls.find(({ key }) => key === entry.key);
    return { ...setOf(entry, kinds), ttlMs: ttl?.ttlMs, isInitial: initial.has(entry.key) };
  });
  if (write.event !== undefined) {
    sets.push({ key: EVENT, kind: "register", value: write.event });
  }
  return { kind: "mutate", sets, deletes: write.deletes, create: write.create, ttlMs };
}

function setOf({ key, value }: Entry, kinds: ReadonlyMap<string, CellKind>) {
  let type = 0;
  let data: Uint8Array = new Uint8Array(0);
  scanFields(value, (number, varint, bytes) => {
    if (number === 1) data = bytes;
    else if (number === 2) type = varint;
  });
  const kind = type === CRDT_MAP ? "document" : (kinds.get(key) ?? "register");
  return { key, kind, value: kind === "register" ? value : data };
}

/** The object as a reader sees it; undefined if it does not exist. */
export function storedView(state: ObjectState): StoredObject | undefined {
  if (!objectExists(state)) return undefined;
  const entries: Entry[] = [];
  let event: Uint8Array | undefined;
  for (const { key, kind, value } of visibleEntries(state, automergeDocuments)) {
    if (key === EVENT) event = value;
    else entries.push({ key, value: kind === "register" ? value : valDataOf(kind, value) });
  }
  return { version: objectVersion(state), entries, event };
}

function valDataOf(kind: CellKind, data: Uint8Array): Uint8Array {
  const writer = new WireWriter(data.byteLength + 16).bytes(1, data);
  if (kind === "document") writer.varint(2, CRDT_MAP);
  return writer.finish();
}

/** Checks a write against the stored and the visible object. Undefined if it may proceed. */
export function unmetBy(
  stored: ObjectState | undefined,
  present: ObjectState | undefined,
  { write, mayGrow }: { readonly write: ObjectWrite; readonly mayGrow: boolean },
): WriteOutcome | undefined {
  const actual = objectVersion(present);
  const { expectedVersion: expected, expectedDigest: digest } = write;
  const isOther = digest !== undefined && !isContent(stored, digest);
  if (expected !== undefined && (expected !== actual || isOther)) {
    return { kind: "version-mismatch", expected, actual };
  }
  if (write.kind === "delete") return undefined;
  const missing = write.terms?.missing;
  if (missing !== undefined && actual === 0) return { kind: "entry-missing", key: missing };
  return mayGrow || !asksForRoom(write) ? undefined : { kind: "growth-refused" };
}

/** Whether the object's content has this digest, which a reader was given earlier. */
function isContent(state: ObjectState | undefined, digest: Uint8Array): boolean {
  if (state === undefined) return false;
  const actual = xxh128Text(digestInput(state, automergeDocuments));
  return Buffer.compare(Buffer.from(actual, "latin1"), digest) === 0;
}
