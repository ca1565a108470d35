// What writes do to one object: a function of what is stored and the request, to the records that
// change. One request is one change of the store: the version goes up by one if it sets, by one
// more if it deletes something that existed, else not at all. A deleted object leaves a tombstone;
// it is absent for a version check, and its next life continues the count. Once the tombstone is
// purged, the count continues from the version floor.
import type { ObjectChange, ObjectReader } from "./changes.ts";
import { dueChanges, planEnding, readerAfter } from "./expiry.ts";
import type { Entry, Expiry, ObjectRecord } from "./record.ts";
import { INLINE_BYTES_MAX, inlineBytes, mergeEntries } from "./record.ts";
import { compareText } from "./keys.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";

/** A call that is made when its time has come, whatever becomes of its sender until then. */
export interface LaterCall {
  /** One of this name that waits is replaced. */
  readonly name: string;
  readonly afterMs: number;
  /** Encoded oprc.ObjectInvocationRequest of the target; undefined only takes the former back. */
  readonly request: Uint8Array | undefined;
}

/** What goes with a write: what the class of the object says about it, and calls that it queues. */
export interface WriteTerms {
  /** An entry that the write does not bring and without which no object is created. */
  readonly missing?: string;
  /** The object ends so long after this write; absent: it does not end. */
  readonly ttlMs?: number;
  /** Entries which the write sets, and how long after it they end. */
  readonly entryTtls?: readonly EntryTtl[];
  readonly later?: readonly LaterCall[];
  /** Only Raft partitions get writes with conditions; they check them before {@link planWrite}. */
  readonly conditions?: readonly EntryCondition[];
}

/** The encoded oprc.ValData that an entry must have; undefined: the entry must not exist. */
export interface EntryCondition {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

/** How long an entry lives. */
export interface EntryTtl {
  readonly key: string;
  readonly ttlMs: number;
}

/** A write to one object. Keys and ids have been checked. */
export type ObjectWrite =
  | {
      readonly kind: "mutate";
      readonly id: string;
      /** Of several with one key the last counts. */
      readonly sets: readonly Entry[];
      /** Applied after the sets. */
      readonly deletes: readonly string[];
      /** New trigger configuration, encoded oprc.ObjectEvent. */
      readonly event?: Uint8Array | undefined;
      /** Makes the object exist even if nothing is set. */
      readonly create: boolean;
      /** Refuse to merge two values of a CRDT type, which is not served. */
      readonly refuseCrdtMerge?: boolean;
      /** The version that the object must have; 0 = it does not exist. */
      readonly expectedVersion?: number | undefined;
      /** With the version, the content that it must have; only where versions can be shared. */
      readonly expectedDigest?: Uint8Array | undefined;
      readonly terms?: WriteTerms;
      /** For the events that the write fires. It is not part of a Raft command. */
      readonly traceparent?: string;
    }
  | {
      readonly kind: "delete";
      readonly id: string;
      readonly expectedVersion?: number | undefined;
      readonly expectedDigest?: Uint8Array | undefined;
      readonly traceparent?: string;
    };

/** What a write comes to. */
export type WritePlan =
  | {
      readonly kind: "planned";
      /** Empty if nothing changes. */
      readonly changes: readonly ObjectChange[];
      /** Version afterwards; of an absent object 0. */
      readonly version: number;
      /** Change of the number of objects that exist. */
      readonly objects: number;
      /** Whether it may make the store larger; deletes never count as growth. */
      readonly grows: boolean;
    }
  | { readonly kind: "version-mismatch"; readonly expected: number; readonly actual: number }
  | { readonly kind: "crdt-merge"; readonly key: string }
  /** The object does not exist, and without this entry it is not created. */
  | { readonly kind: "entry-missing"; readonly key: string };

const VAL_TYPE_CRDT_MAP = 1;

/**
 * Plans a write at this time, which never goes back. Reads only through `reader`, changes nothing.
 */
export function planWrite(reader: ObjectReader, write: ObjectWrite, nowMs: number): WritePlan {
  const stored = reader.record(write.id);
  const ending = stored === undefined ? undefined : planEnding(reader, write.id, nowMs, stored);
  if (ending === undefined) return planPresent(reader, write, stored, nowMs);
  const { changes, objects } = ending;
  const after = readerAfter(reader, write.id, changes);
  const plan = planPresent(after, write, after.record(write.id), nowMs);
  if (plan.kind !== "planned" || plan.changes.length === 0) return plan;
  return { ...plan, changes: [...changes, ...plan.changes], objects: objects + plan.objects };
}

/** On an object of which nothing has ended. */
function planPresent(
  reader: ObjectReader,
  write: ObjectWrite,
  stored: ObjectRecord | undefined,
  nowMs: number,
): WritePlan {
  const alive = stored !== undefined && !stored.tombstone;
  const actual = alive ? stored.version : 0;
  if (write.expectedVersion !== undefined && write.expectedVersion !== actual) {
    return { kind: "version-mismatch", expected: write.expectedVersion, actual };
  }
  if (write.kind === "delete") return planDelete(write.id, stored);
  return planMutation(reader, write, stored, nowMs);
}

function planDelete(id: string, stored: ObjectRecord | undefined): WritePlan {
  if (stored === undefined || stored.tombstone) return nothing(0);
  const version = stored.version + 1;
  const changes: ObjectChange[] = [
    {
      kind: "record",
      id,
      record: { version, tombstone: true, entryCount: 0, hasEvent: false, inline: [] },
    },
  ];
  if (stored.inline === undefined) changes.push({ kind: "clear", id });
  if (stored.hasEvent) changes.push({ kind: "event", id, value: undefined });
  changes.push(...dueChanges(id, stored.expiry, undefined));
  return { kind: "planned", changes, version, objects: -1, grows: false };
}

type Mutation = Extract<ObjectWrite, { kind: "mutate" }>;

function planMutation(
  reader: ObjectReader,
  write: Mutation,
  stored: ObjectRecord | undefined,
  nowMs: number,
): WritePlan {
  const alive = stored !== undefined && !stored.tombstone;
  const sets = inOrder(write.sets);
  const setsSomething = sets.length > 0 || write.event !== undefined;
  if (!alive && !setsSomething && !write.create) return nothing(0);
  const missing = write.terms?.missing;
  if (!alive && missing !== undefined) return { kind: "entry-missing", key: missing };
  if (alive && write.refuseCrdtMerge === true) {
    const key = crdtConflict(reader, write.id, stored, sets);
    if (key !== undefined) return { kind: "crdt-merge", key };
  }
  const change = { id: write.id, sets, deletes: write.deletes };
  const entries =
    alive && stored.inline === undefined
      ? changeSpilled(reader, change, stored.entryCount)
      : changeInline(change, (alive ? stored.inline : undefined) ?? NO_ENTRIES);
  const { deleted } = entries;
  if (alive && !setsSomething && !deleted) return nothing(stored.version);
  const before = stored?.version ?? reader.versionFloor();
  const version = before + (setsSomething ? 1 : 0) + (deleted ? 1 : 0);
  const record: ObjectRecord = {
    version,
    tombstone: false,
    entryCount: entries.count,
    hasEvent: write.event !== undefined || (alive && stored.hasEvent),
    inline: entries.inline,
    expiry: expiryAfter(stored?.expiry, write, nowMs),
  };
  const changes: ObjectChange[] = [{ kind: "record", id: write.id, record }, ...entries.changes];
  if (write.event !== undefined) changes.push({ kind: "event", id: write.id, value: write.event });
  changes.push(...dueChanges(write.id, stored?.expiry, record.expiry));
  const objects = alive ? 0 : 1;
  return { kind: "planned", changes, version, objects, grows: setsSomething || !alive };
}

/** The object lives from its last write on, each entry from its own. */
function expiryAfter(
  stored: Expiry | undefined,
  { sets, deletes, terms }: Mutation,
  nowMs: number,
): Expiry | undefined {
  if (stored === undefined && terms === undefined) return undefined;
  const entries = new Map(stored?.entries);
  const ttls = new Map(terms?.entryTtls?.map(({ key, ttlMs }) => [key, ttlMs]));
  for (const { key } of sets) {
    const ttlMs = ttls.get(key);
    if (ttlMs === undefined) entries.delete(key);
    else entries.set(key, nowMs + ttlMs);
  }
  for (const key of deletes) entries.delete(key);
  const objectMs = terms?.ttlMs === undefined ? undefined : nowMs + terms.ttlMs;
  return objectMs === undefined && entries.size === 0 ? undefined : { objectMs, entries };
}

function nothing(version: number): WritePlan {
  return { kind: "planned", changes: [], version, objects: 0, grows: false };
}

/** Sorted by key; of several with one key the last. */
function inOrder(sets: readonly Entry[]): readonly Entry[] {
  if (sets.length < 2) return sets;
  const last = new Map(sets.map((entry) => [entry.key, entry]));
  return [...last.values()].sort((a, b) => compareText(a.key, b.key));
}

/** What a mutation does to entries; `sets` in order, each key once. */
type EntryChange = Pick<Mutation, "id" | "sets" | "deletes">;

const NO_ENTRIES: readonly Entry[] = [];

/** What it makes of them. */
interface ChangedEntries {
  /** As in the record. */
  readonly inline: readonly Entry[] | undefined;
  /** Of entries with records of their own. */
  readonly changes: readonly ObjectChange[];
  readonly count: number;
  /** Whether one is gone that was there, or was set by the same mutation. */
  readonly deleted: boolean;
}

/** Entries that lie in the record, and move out of it when they grow too large. */
function changeInline(change: EntryChange, stored: readonly Entry[]): ChangedEntries {
  const { id, sets, deletes } = change;
  const all = mergeEntries(stored, sets);
  const gone = deletes.length === 0 ? undefined : new Set(deletes);
  const entries = gone === undefined ? all : all.filter(({ key }) => !gone.has(key));
  const count = entries.length;
  const deleted = count < all.length;
  if (inlineBytes(entries) <= INLINE_BYTES_MAX) {
    return { inline: entries, changes: [], count, deleted };
  }
  const changes = entries.map(({ key, value }) => ({ kind: "entry" as const, id, key, value }));
  return { inline: undefined, changes, count, deleted };
}

/** Entries with records of their own; they stay there until the object is deleted. */
function changeSpilled(
  reader: ObjectReader,
  { id, sets, deletes }: EntryChange,
  stored: number,
): ChangedEntries {
  const changed = new Map<string, Uint8Array | undefined>();
  let count = stored;
  for (const { key, value } of sets) {
    if (reader.entry(id, key) === undefined) count += 1;
    changed.set(key, value);
  }
  let deleted = false;
  for (const key of deletes) {
    const present = changed.has(key) ? changed.get(key) : reader.entry(id, key);
    if (present === undefined) continue;
    changed.set(key, undefined);
    count -= 1;
    deleted = true;
  }
  const changes = [...changed].map(([key, value]) => ({ kind: "entry" as const, id, key, value }));
  return { inline: undefined, changes, count, deleted };
}

function crdtConflict(
  reader: ObjectReader,
  id: string,
  { inline }: ObjectRecord,
  sets: readonly Entry[],
): string | undefined {
  for (const { key, value } of sets) {
    if (!isCrdt(value)) continue;
    const stored = inline ? inline.find((one) => one.key === key)?.value : reader.entry(id, key);
    if (stored !== undefined && isCrdt(stored)) return key;
  }
  return undefined;
}

/** Is this encoded oprc.ValData of the type VAL_TYPE_CRDT_MAP? */
function isCrdt(value: Uint8Array): boolean {
  let type = 0;
  scanFields(value, (number, varint) => {
    if (number === 2) type = varint;
  });
  return type === VAL_TYPE_CRDT_MAP;
}
