// Reads other objects without loading their rows, of which there may be 100,000.
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";

import type { ObjectState } from "../../object-client.ts";
import type { ObjectRef } from "./object-ref.ts";
import { isRowKey, isTableMarker } from "../state/row-keys.ts";
import type { World } from "./world.ts";

/** How often separate reads are repeated until they agree on a version. */
const TRIES = 3;

/** Reads one version of an object. The result has every entry of `keys` that exists. */
export async function readKeys(
  world: World,
  ref: ObjectRef,
  keys: readonly string[],
): Promise<ObjectState | undefined> {
  if (!keys.some(isRowKey)) return await world.read(ref, { withoutRows: true });
  for (let tries = 0; tries < TRIES; tries += 1) {
    const stored = await readSeparately(world, ref, keys);
    if (stored !== undefined) return stored;
  }
  // The version changed during every try, so read the whole object in one request.
  return await world.read(ref);
}

/** An object with all of its entries except those of the host and of tables. */
export async function readFields(world: World, ref: ObjectRef): Promise<ObjectState | undefined> {
  const hasTables = ({ entries }: ObjectState): boolean =>
    [...entries.values()].some(isTableMarker);
  const first = await world.read(ref, { withoutRows: true });
  // In an object without tables, a key with "/" names an ordinary entry.
  const stored = first === undefined || hasTables(first) ? first : await world.read(ref);
  if (stored === undefined) return undefined;
  const hasRows = hasTables(stored);
  const fields = [...stored.entries].filter(
    ([key, value]) => key !== SYSTEM_ENTRY && !isTableMarker(value) && !(hasRows && isRowKey(key)),
  );
  return { ...stored, entries: new Map(fields) };
}

/** Reads the fields and each row in separate requests; undefined if their versions differ. */
async function readSeparately(
  world: World,
  ref: ObjectRef,
  keys: readonly string[],
): Promise<ObjectState | undefined> {
  const reads = keys
    .filter(isRowKey)
    .map(async (key) => ({ key, ...(await world.readEntry(ref, key)) }));
  const plain = keys.every(isRowKey) ? undefined : world.read(ref, { withoutRows: true });
  const [fields, ...rows] = await Promise.all([plain, ...reads]);
  const version = plain === undefined ? (rows[0]?.version ?? 0n) : (fields?.version ?? 0n);
  if (rows.some((row) => row.version !== version)) return undefined;
  const entries = new Map(fields?.entries);
  const notes = new Map(fields?.notes);
  for (const { key, value, note } of rows) {
    if (value !== undefined) entries.set(key, value);
    if (note !== undefined) notes.set(key, note);
  }
  return { version, entries, notes };
}
