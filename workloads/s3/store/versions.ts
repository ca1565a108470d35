// Finds the versions of a key, and plans the batches that add and remove one. Requests and the
// sweeper share it. Every plan is conditional on all that it has read, so the reads need no snapshot.
//
// The bytes of a version are named by one entry. That entry moves at most once: an object from
// before versioning leaves `objectKey` for `versionKey`, and never returns. The sweeper's scan and
// the listing of versions rely on this, and read objects before versions.
import {
  NULL_VERSION,
  nullVersionOf,
  OBJECT,
  type ObjectEntry,
  objectKey,
  oldestSlot,
  PART_OWNER,
  partOwnerKey,
  slotAbove,
  STACK,
  stackKey,
  VERSION,
  type VersionEntry,
  versionIdOf,
  type Versioning,
  versionKey,
} from "#workloads/core/s3/layout/entries.ts";

import type { Index, IndexBatch, IndexCondition, IndexEntry } from "../index/port.ts";
import { type Context, contended, randomHex } from "./context.ts";

/** An object's key in a bucket. */
export interface Place {
  readonly bucketId: string;
  readonly key: string;
}

/** A version, and the entry that holds it. */
export interface Found {
  /** Undefined for an object from before versioning, which lies under `objectKey`. */
  readonly slot: string | undefined;
  readonly version: VersionEntry;
  readonly entry: IndexEntry;
}

/** The batch that adds a version. */
export interface Added {
  readonly batch: IndexBatch;
  readonly versionId: string;
  /** Whether the batch destroys an object, namely the null version while versioning is suspended. */
  readonly destroys: boolean;
}

const ATTEMPTS = 32;
const SLOT_RANDOM_LENGTH = 16;

/** The object that is current, or any version by its id. Linearizable. */
export async function findVersion(
  index: Index,
  place: Place,
  versionId?: string,
): Promise<Found | undefined> {
  if (versionId !== undefined && versionId !== NULL_VERSION) {
    const found = await readSlot(index, place, versionId);
    return found?.version.isNull === false ? found : undefined;
  }
  const key = objectKey(place.bucketId, place.key);
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const value = await index.get(key);
    const object = value === undefined ? undefined : OBJECT.decode(value);
    if (value !== undefined && object !== undefined && object.slot === undefined) {
      return { slot: undefined, version: nullVersionOf(object), entry: { key, value } };
    }
    const slot = versionId === undefined ? object?.slot : await readNullSlot(index, place);
    if (slot === undefined) return undefined;
    const found = await readSlot(index, place, slot);
    if (found !== undefined) return found;
    if (versionId !== undefined && (await readNullSlot(index, place)) === slot) return undefined;
  }
  throw contended("the key");
}

/** The version in a slot. */
export async function readSlot(
  index: Index,
  { bucketId, key: name }: Place,
  slot: string,
): Promise<Found | undefined> {
  const key = versionKey(bucketId, name, slot);
  const value = await index.get(key);
  return value && { slot, version: VERSION.decode(value), entry: { key, value } };
}

/** See `StackEntry.nullSlot`. */
export async function readNullSlot(index: Index, place: Place): Promise<string | undefined> {
  const value = await index.get(stackKey(place.bucketId, place.key));
  return value && STACK.decode(value).nullSlot;
}

/** The version that follows a slot, or the newest one. No version is ever added below another. */
export async function readBelow(index: Index, place: Place, slot = ""): Promise<Found | undefined> {
  const prefix = versionKey(place.bucketId, place.key, "");
  const [entry] = (await index.scan({ prefix, after: prefix + slot, limit: 1 })).entries;
  if (entry === undefined) return undefined;
  return { slot: entry.key.slice(prefix.length), version: VERSION.decode(entry.value), entry };
}

/** The entry of a version with a changed object, such as one with other tags. */
export function entryWith({ slot, version, entry }: Found, object: ObjectEntry): IndexEntry {
  const value = slot === undefined ? OBJECT.encode(object) : VERSION.encode({ ...version, object });
  return { key: entry.key, value };
}

/** Plans a new current version: the object, or without one a delete marker. */
export async function planAddition(
  { index, clock, rng }: Pick<Context, "index" | "clock" | "rng">,
  place: Place,
  versioning: Versioning,
  object: ObjectEntry | undefined,
): Promise<Added> {
  const nowMs = object?.modifiedMs ?? clock.nowMs();
  const [stack, current] = await Promise.all([
    readCondition(index, stackKey(place.bucketId, place.key)),
    readCondition(index, objectKey(place.bucketId, place.key)),
  ]);
  const previous = current.equals && OBJECT.decode(current.equals);
  const plain = previous?.slot === undefined ? previous : undefined;
  const first = plain && oldestSlot(plain);
  const { top, nullSlot } = stack.equals
    ? STACK.decode(stack.equals)
    : { top: first, nullSlot: first };
  const isNull = versioning === "Suspended";
  const slot = slotAbove(top, randomHex(rng, SLOT_RANDOM_LENGTH));
  const version = { isNull, modifiedMs: nowMs, object };
  const { set, remove } = becomingCurrent(place, slot, version, isNull ? slot : nullSlot);
  const conditions = [stack, current];
  set.push(...partOwnerOf(slot, version));
  let destroys = false;
  for (const oldSlot of new Set([top, isNull ? nullSlot : undefined])) {
    if (oldSlot === undefined) continue;
    const key = versionKey(place.bucketId, place.key, oldSlot);
    const stored = plain === undefined ? await readCondition(index, key) : undefined;
    const old = plain ? nullVersionOf(plain) : stored?.equals && VERSION.decode(stored.equals);
    if (stored !== undefined) conditions.push(stored);
    if (old === undefined) continue;
    if (isNull && old.isNull) {
      remove.push(...keysOfVersion(key, old));
      destroys ||= old.object !== undefined;
      continue;
    }
    set.push({
      key,
      value: VERSION.encode({ ...old, replacedMs: Math.max(nowMs, old.modifiedMs) }),
    });
    if (plain !== undefined) set.push(...partOwnerOf(oldSlot, old));
  }
  return { batch: { conditions, set, remove }, versionId: versionIdOf(slot, version), destroys };
}

/**
 * Plans the removal of a version. If it is the current one, the next becomes current. Any other
 * removal sets nothing, so a full index accepts it.
 */
export async function planRemoval(index: Index, place: Place, found: Found): Promise<IndexBatch> {
  const { slot, version, entry } = found;
  const conditions: IndexCondition[] = [{ key: entry.key, equals: entry.value }];
  if (slot === undefined) return { conditions, set: [], remove: [entry.key] };
  const own = keysOfVersion(entry.key, version);
  if (version.replacedMs !== undefined) return { conditions, set: [], remove: own };
  const stack = await readCondition(index, stackKey(place.bucketId, place.key));
  const next = await readBelow(index, place, slot);
  conditions.push(stack);
  if (next?.slot === undefined) {
    const remove = [...own, stack.key, objectKey(place.bucketId, place.key)];
    return { conditions, set: [], remove };
  }
  conditions.push({ key: next.entry.key, equals: next.entry.value });
  const { set, remove } = becomingCurrent(
    place,
    next.slot,
    { ...next.version, replacedMs: undefined },
    stack.equals && STACK.decode(stack.equals).nullSlot,
  );
  return { conditions, set, remove: [...own, ...remove] };
}

/** The keys that are removed with the version under `key`. */
export function keysOfVersion(key: string, version: VersionEntry): string[] {
  return [key, ...partOwnerOf("", version).map((owner) => owner.key)];
}

function becomingCurrent(
  { bucketId, key }: Place,
  slot: string,
  version: VersionEntry,
  nullSlot: string | undefined,
): { set: IndexEntry[]; remove: string[] } {
  const set = [
    { key: versionKey(bucketId, key, slot), value: VERSION.encode(version) },
    { key: stackKey(bucketId, key), value: STACK.encode({ top: slot, nullSlot }) },
  ];
  if (version.object === undefined) return { set, remove: [objectKey(bucketId, key)] };
  const content = { kind: "chunks", chunks: [] } as const;
  const value = OBJECT.encode({ ...version.object, headers: [], tags: undefined, content, slot });
  return { set: [...set, { key: objectKey(bucketId, key), value }], remove: [] };
}

function partOwnerOf(slot: string, { object }: VersionEntry): IndexEntry[] {
  if (object?.content.kind !== "parts") return [];
  return [{ key: partOwnerKey(object.content.uploadId), value: PART_OWNER.encode(slot) }];
}

async function readCondition(index: Index, key: string): Promise<IndexCondition> {
  return { key, equals: await index.get(key) };
}
