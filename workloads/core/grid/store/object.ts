// Plans writes to one object: maps the stored state and a request to the records that change. A
// request is one atomic change of the store. It raises the version by one if it sets entries, and
// by one more if it deletes existing data. A deleted object leaves a tombstone, which a version
// check treats as absent and from which a recreated object continues its versions. Once the
// tombstone is purged, versions continue from the version floor.
import type { ObjectChange, ObjectReader } from "./changes.ts";
import { dueChanges, planEnding, readerAfter } from "./expiry.ts";
import type { Entry, Expiry, ObjectRecord } from "./record.ts";
import { INLINE_BYTES_MAX, inlineBytes, mergeEntries } from "./record.ts";
import { compareText } from "./keys.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";

/** A delayed call, which is made even if its sender changes or is deleted meanwhile. */
export interface LaterCall {
  /** The call replaces a pending one with the same name. */
  readonly name: string;
  readonly afterMs: number;
  /** The encoded oprc.ObjectInvocationRequest; undefined only cancels the pending call. */
  readonly request: Uint8Array | undefined;
}

/** Rules of the object's class that apply to a write, and the calls that the write queues. */
export interface WriteTerms {
  /** A required entry that the write lacks, so that it must not create the object. */
  readonly missing?: string;
  /** The object's time to live; if absent, the object does not expire. */
  readonly ttlMs?: number;
  /** The times to live of entries that the write sets. */
  readonly entryTtls?: readonly EntryTtl[];
  readonly later?: readonly LaterCall[];
  /**
   * True for a migration that no caller has asked for. It fires no trigger and renews no expiry.
   */
  readonly isSilent?: boolean;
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
      /** If several sets have the same key, the last one wins. */
      readonly sets: readonly Entry[];
      /** Keys of the sets that hold initial values. Only Mst shards treat them differently. */
      readonly initial?: readonly string[] | undefined;
      /** Keys of the entries to delete, applied after the sets. */
      readonly deletes: readonly string[];
      /** New trigger configuration, encoded oprc.ObjectEvent. */
      readonly event?: Uint8Array | undefined;
      /** Makes the object exist even if nothing is set. */
      readonly create: boolean;
      /**
       * If true, the write is refused if it would merge two values of a CRDT type, which is not
       * supported.
       */
      readonly refuseCrdtMerge?: boolean;
      /** The version that the object must have; 0 = it does not exist. */
      readonly expectedVersion?: number | undefined;
      /** The digest that the object must have, for shards in which equal versions can differ. */
      readonly expectedDigest?: Uint8Array | undefined;
      readonly terms?: WriteTerms;
      /** The trace context for the events that the write fires. Raft commands do not carry it. */
      readonly traceparent?: string;
    }
  | {
      readonly kind: "delete";
      readonly id: string;
      /** Also closes the id. Valid only for the last staged write of a call. */
      readonly erases?: boolean;
      readonly expectedVersion?: number | undefined;
      readonly expectedDigest?: Uint8Array | undefined;
      readonly traceparent?: string;
    };

/** The result of planning a write. */
export type WritePlan =
  | {
      readonly kind: "planned";
      /** The changes to store. The list is empty if the write changes nothing. */
      readonly changes: readonly ObjectChange[];
      /** The object's version after the write; 0 if it is absent. */
      readonly version: number;
      /** The change in the number of existing objects. */
      readonly objects: number;
      /** Whether the write may make the store larger. Deletions never count as growth. */
      readonly grows: boolean;
    }
  | { readonly kind: "version-mismatch"; readonly expected: number; readonly actual: number }
  | { readonly kind: "crdt-merge"; readonly key: string }
  /** The object does not exist, and cannot be created without the required entry `key`. */
  | { readonly kind: "entry-missing"; readonly key: string };

const VAL_TYPE_CRDT_MAP = 1;

/**
 * Plans a write at the time `nowMs`, which must never decrease. Reads only through `reader`, and
 * changes nothing.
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

/** Plans a write to an object that has no expired data. */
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

/** The expiry times after a write. They count from the last write of the object or entry. */
function expiryAfter(
  stored: Expiry | undefined,
  { sets, deletes, terms }: Mutation,
  nowMs: number,
): Expiry | undefined {
  if (stored === undefined && terms === undefined) return undefined;
  const kept = terms?.isSilent === true ? stored : undefined;
  const entries = new Map(stored?.entries);
  const ttls = new Map(terms?.entryTtls?.map(({ key, ttlMs }) => [key, ttlMs]));
  for (const { key } of sets) {
    const ttlMs = ttls.get(key);
    if (ttlMs === undefined) entries.delete(key);
    else entries.set(key, kept?.entries.get(key) ?? nowMs + ttlMs);
  }
  for (const key of deletes) entries.delete(key);
  const renewedMs = terms?.ttlMs === undefined ? undefined : nowMs + terms.ttlMs;
  const objectMs = terms?.isSilent === true ? kept?.objectMs : renewedMs;
  return objectMs === undefined && entries.size === 0 ? undefined : { objectMs, entries };
}

function nothing(version: number): WritePlan {
  return { kind: "planned", changes: [], version, objects: 0, grows: false };
}

/** Sorts the entries by key, and keeps the last one of each key. */
function inOrder(sets: readonly Entry[]): readonly Entry[] {
  if (sets.length < 2) return sets;
  const last = new Map(sets.map((entry) => [entry.key, entry]));
  return [...last.values()].sort((a, b) => compareText(a.key, b.key));
}

/** The entry changes of a mutation. `sets` is sorted and has each key once. */
type EntryChange = Pick<Mutation, "id" | "sets" | "deletes">;

const NO_ENTRIES: readonly Entry[] = [];

/** The entries of an object after a mutation. */
interface ChangedEntries {
  /** The entries that are stored inside the object's record. */
  readonly inline: readonly Entry[] | undefined;
  /** The changes to entries that have separate records. */
  readonly changes: readonly ObjectChange[];
  readonly count: number;
  /** Whether the mutation deleted an entry that existed or that it had just set. */
  readonly deleted: boolean;
}

/**
 * Changes entries that are stored inline in the object's record. If they grow too large, they get
 * records of their own.
 */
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

/**
 * Changes entries that have records of their own. Such entries never become inline again until the
 * object is deleted.
 */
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
