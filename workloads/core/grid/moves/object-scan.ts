// Finds the records of many small objects with one scan, which costs a fraction of a scan for each.
import type { StoreItem, StoreRange } from "#workloads/core/grid/store/index.ts";
import {
  afterObject,
  compareBytes,
  compareText,
  objectKey,
  parseKey,
  RECORD_KIND,
} from "#workloads/core/grid/store/index.ts";

import type { PartChange } from "./commands.ts";

/** The scan for a part also passes objects that stay. It may read this many keys per wipe. */
const KEYS_PER_WIPE = 3;
const PART_SCAN_BYTES = 2 * 1024 * 1024;

interface Scanner {
  readonly number: number;
  scan(range: StoreRange): Iterable<StoreItem>;
}

/** The stored records of one object. */
export interface ScannedObject {
  readonly keys: Uint8Array[];
  /** The value of its main record, if it has one. */
  record: Uint8Array | undefined;
  /** The size of all its values. */
  bytes: number;
}

/** The result of a scan. */
export interface ObjectScan {
  /** The objects that were read completely, by id. */
  readonly objects: ReadonlyMap<string, ScannedObject>;
  /** The object in which the scan reached its limit; undefined if it read the whole range. */
  readonly cutId: string | undefined;
}

/** Reads the objects of a range, until it has read `limit.keys` keys or `limit.bytes` of values. */
export function scanObjects(
  reader: Scanner,
  range: StoreRange,
  limit: { readonly keys: number; readonly bytes: number },
): ObjectScan {
  const objects = new Map<string, ScannedObject>();
  let [keys, bytes] = [0, 0];
  for (const { key, value } of reader.scan(range)) {
    const { id, kind } = parseKey(key);
    keys += 1;
    bytes += value.byteLength;
    if (keys >= limit.keys || bytes >= limit.bytes) {
      objects.delete(id);
      return { objects, cutId: id };
    }
    const object = objects.get(id) ?? { keys: [], record: undefined, bytes: 0 };
    objects.set(id, object);
    object.keys.push(key);
    object.bytes += value.byteLength;
    if (kind === RECORD_KIND.object) object.record = value;
  }
  return { objects, cutId: undefined };
}

/**
 * Returns the records that the wipes of a part will find, by id. An object is missing from the
 * result if the scan did not get past it, or if the part is not in key order.
 */
export function scanWiped(
  reader: Scanner,
  changes: readonly PartChange[],
): ReadonlyMap<string, ScannedObject> {
  const ids = orderedWipes(reader.number, changes);
  const [first, last] = [ids[0], ids.at(-1)];
  if (first === undefined || last === undefined) return new Map();
  const range = { start: objectKey(reader.number, first), end: afterObject(reader.number, last) };
  const limit = { keys: KEYS_PER_WIPE * ids.length, bytes: PART_SCAN_BYTES };
  const { objects, cutId } = scanObjects(reader, range, limit);
  const passed = ids.filter((id) => cutId === undefined || compareText(id, cutId) < 0);
  return new Map(passed.map((id) => [id, objects.get(id) ?? ABSENT]));
}

const ABSENT: ScannedObject = { keys: [], record: undefined, bytes: 0 };

/**
 * The ids of the part's wipes, if each lies above all keys that the part has changed before it.
 * Otherwise none, because a scan before the part would miss those changes.
 */
function orderedWipes(shard: number, changes: readonly PartChange[]): readonly string[] {
  const ids: string[] = [];
  let highest: Uint8Array = new Uint8Array(0);
  for (const change of changes) {
    const key = change.kind === "wipe" ? objectKey(shard, change.id).subarray(4) : change.key;
    const isAbove = compareBytes(key, highest) > 0;
    if (isAbove) highest = key;
    if (change.kind !== "wipe") continue;
    if (!isAbove) return [];
    ids.push(change.id);
  }
  return ids;
}
