// Applies local writes. All changes of a request share one stamp, so that the request is atomic on
// every replica that merges it.
//
// Only initial values get another stamp. A replica stores them for the fields that it lacks, while
// another one may just have changed such a field. So they get the lowest stamp that outlives the
// deletions which this replica knows or has purged. Every write that it has not seen is later.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";

import { compareBytes, compareText } from "../store/index.ts";
import type { Cell, CellKind, CounterCell, Documents, MapField } from "./cells.ts";
import { COUNT_MAX, countOf, endCell, isLive, latestStamp } from "./cells.ts";
import { endedCells, endRegister, objectAsOf } from "./ends.ts";
import type { ObjectState } from "./object.ts";
import { cellKey, endKey, entryKeyOf, isEndKey, normalise, objectExists } from "./object.ts";
import { compareStamps, msOfTime, type Stamp } from "./stamp.ts";

/** One entry to set. */
export interface EntrySet {
  readonly key: string;
  readonly kind: CellKind;
  /**
   * The value, by the kind of the entry. Register: any bytes. Counter: the value that readers
   * should see, as a decimal integer in text. Map: a JSON object, whose missing fields are deleted.
   * Document: bytes in the format of the CRDT library.
   */
  readonly value: Uint8Array;
  /** The entry's time to live; if absent, the entry lives as long as the object. */
  readonly ttlMs?: number | undefined;
  /** The value is set only if the entry has none, and it yields to concurrent writes. */
  readonly isInitial?: boolean;
}

/** A request on one object. */
export type MergeWrite =
  | {
      readonly kind: "mutate";
      /** If several sets have the same key, the last one wins. */
      readonly sets: readonly EntrySet[];
      /** Keys of the entries to delete, applied after the sets. */
      readonly deletes: readonly string[];
      /** Makes the object exist even if nothing is set. */
      readonly create: boolean;
      /** The object's time to live; if absent, the object does not expire. */
      readonly ttlMs?: number | undefined;
    }
  /** Adds to a counter. Concurrent additions on different replicas are all counted. */
  | { readonly kind: "add"; readonly key: string; readonly amount: number }
  | { readonly kind: "delete" };

/** The times of a write. The wall-clock ones differ only while the local clock may be wrong. */
export interface WriteTimes {
  /** The write deletes the values that have expired by this time. */
  readonly expiredMs: number;
  /** The times to live that this write sets are counted from this time. */
  readonly beginsMs: number;
  /** The stamp time up to which the replica has all writes, and may have purged tombstones. */
  readonly cut: number;
}

/** The result of a write. */
export type MergeOutcome =
  | { readonly kind: "written"; readonly state: ObjectState }
  /** The write changes nothing, for example because it deletes an absent entry. */
  | { readonly kind: "unchanged" }
  /**
   * The value does not fit the entry's kind, or a counter would leave the range of safe integers.
   */
  | { readonly kind: "invalid"; readonly key: string; readonly why: string };

/**
 * Applies a request. `issued` is a fresh stamp; `stored` is the newest state, undefined if none.
 * If a clock that was ahead has given the object a later stamp, the write follows that stamp.
 */
export function applyMergeWrite(
  stored: ObjectState | undefined,
  write: MergeWrite,
  issued: Stamp,
  documents: Documents,
  times?: WriteTimes,
): MergeOutcome {
  const { expiredMs = msOfTime(issued.time), beginsMs = expiredMs, cut = 0 } = times ?? {};
  const isBehind = stored !== undefined && compareStamps(stored.modified, issued) >= 0;
  const stamp = isBehind ? { time: stored.modified.time + 1, node: issued.node } : issued;
  const base = stored ?? { deletedAt: undefined, existsAt: undefined, cells: new Map() };
  // Values that have expired are deleted under this write's stamp.
  const ended = stored && endedCells(stored, expiredMs, stamp);
  const cells = ended?.cells ?? new Map(base.cells);
  const lowest = (key: string): Stamp =>
    lowestStamp(stored && objectAsOf(stored, expiredMs), key, cut);
  const draft: Draft = { cells, stamp, lowest, beginsMs, documents, changed: false };
  const exists = stored !== undefined && ended?.isOver !== true && objectExists(stored);
  if (write.kind === "delete") return exists ? deleteObject(draft) : { kind: "unchanged" };
  const failure = write.kind === "add" ? addTo(draft, write) : mutate(draft, write, exists);
  if (failure !== undefined) return failure;
  if (!draft.changed) return { kind: "unchanged" };
  // An object outlives the deletion of its last entry.
  const existsAt = exists && base.existsAt !== undefined ? base.existsAt : stamp;
  const state = { deletedAt: base.deletedAt, existsAt, modified: stamp, cells: draft.cells };
  return { kind: "written", state: normalise(state) };
}

const KINDS: readonly CellKind[] = ["register", "counter", "map", "document"];

interface Draft {
  readonly cells: Map<string, Cell>;
  readonly stamp: Stamp;
  /** The stamp of an entry's initial value. */
  readonly lowest: (entryKey: string) => Stamp;
  readonly beginsMs: number;
  readonly documents: Documents;
  changed: boolean;
}

type Failure = Extract<MergeOutcome, { kind: "invalid" }>;

/** The first stamp after the cut and after the deletions of this entry, which has no value. */
function lowestStamp(present: ObjectState | undefined, entryKey: string, cut: number): Stamp {
  const tombstones = valueCellsOf(present?.cells, entryKey).map((cell) => latestStamp(cell));
  const times = [present?.deletedAt, ...tombstones].map((stamp) => stamp?.time ?? 0);
  return { time: Math.max(cut, ...times) + 1, node: "" };
}

function valueCellsOf(cells: ObjectState["cells"] | undefined, entryKey: string): readonly Cell[] {
  return KINDS.flatMap((kind) => cells?.get(cellKey(kind, entryKey)) ?? []);
}

function deleteObject(draft: Draft): MergeOutcome {
  for (const [key, cell] of draft.cells) {
    if (!isEndKey(key)) draft.cells.set(key, endCell(cell, draft.stamp));
  }
  const state = {
    deletedAt: draft.stamp,
    existsAt: undefined,
    modified: draft.stamp,
    cells: draft.cells,
  };
  return { kind: "written", state: normalise(state) };
}

function mutate(
  draft: Draft,
  write: Extract<MergeWrite, { kind: "mutate" }>,
  exists: boolean,
): Failure | undefined {
  if (write.create && !exists) draft.changed = true;
  const sets = new Map(write.sets.map((set) => [set.key, set]));
  for (const set of sets.values()) {
    if (set.isInitial === true && valueCellsOf(draft.cells, set.key).some(isLive)) continue;
    const failure = setEntry(draft, set);
    if (failure !== undefined) return failure;
    setEnd(draft, set.key, set.ttlMs);
  }
  for (const key of write.deletes) deleteEntry(draft, key);
  if (draft.changed) setEnd(draft, "", write.ttlMs);
  return undefined;
}

/** Sets the expiry time. A write without a time to live clears an earlier one. */
function setEnd(draft: Draft, entryKey: string, ttlMs: number | undefined): void {
  const key = endKey(entryKey);
  const known = draft.cells.get(key);
  if (ttlMs !== undefined) draft.cells.set(key, endRegister(draft.stamp, draft.beginsMs + ttlMs));
  else if (known !== undefined) draft.cells.set(key, endCell(known, draft.stamp));
}

function setEntry(draft: Draft, set: EntrySet): Failure | undefined {
  removeOtherKinds(draft, set);
  draft.changed = true;
  const key = cellKey(set.kind, set.key);
  // Counters and documents merge concurrent writes, so no stamp of theirs overwrites one.
  const stamp = set.isInitial === true ? draft.lowest(set.key) : draft.stamp;
  switch (set.kind) {
    case "register":
      draft.cells.set(key, { kind: "register", stamp, value: set.value });
      return undefined;
    case "counter":
      return setCount(draft, set);
    case "map":
      return setMap({ ...draft, stamp }, set);
    case "document":
      return setDocument(draft, set);
  }
}

function removeOtherKinds(draft: Draft, set: EntrySet): void {
  const own = cellKey(set.kind, set.key);
  for (const kind of KINDS) {
    const key = cellKey(kind, set.key);
    const cell = key === own ? undefined : draft.cells.get(key);
    if (cell !== undefined && isLive(cell)) draft.cells.set(key, endCell(cell, draft.stamp));
  }
}

function deleteEntry(draft: Draft, entryKey: string): void {
  for (const [key, cell] of draft.cells) {
    if (isEndKey(key) || entryKeyOf(key) !== entryKey || !isLive(cell)) continue;
    draft.cells.set(key, endCell(cell, draft.stamp));
    draft.changed = true;
  }
}

const INTEGER = /^[+-]?[0-9]{1,16}$/;

function setCount(draft: Draft, set: EntrySet): Failure | undefined {
  const text = utf8Decode(set.value)?.trim();
  if (text === undefined || !INTEGER.test(text) || !Number.isSafeInteger(Number(text))) {
    const why = "a counter takes a decimal integer between -(2^53-1) and 2^53-1";
    return { kind: "invalid", key: set.key, why };
  }
  const cell = counterAt(draft, set.key);
  return count(draft, set.key, Number(text) - countOf(cell));
}

function addTo(draft: Draft, write: Extract<MergeWrite, { kind: "add" }>): Failure | undefined {
  if (!Number.isSafeInteger(write.amount)) {
    return { kind: "invalid", key: write.key, why: "the amount is not a safe integer" };
  }
  draft.changed = true;
  return count(draft, write.key, write.amount);
}

function counterAt(draft: Draft, entryKey: string): CounterCell {
  const cell = draft.cells.get(cellKey("counter", entryKey));
  return cell?.kind === "counter" ? cell : { kind: "counter", parts: new Map() };
}

function count(draft: Draft, entryKey: string, delta: number): Failure | undefined {
  const cell = counterAt(draft, entryKey);
  const { stamp } = draft;
  const own = [...cell.parts.keys()]
    .filter((id) => id.startsWith(`${stamp.node}@`))
    .sort()
    .pop();
  const id = own ?? `${stamp.node}@${stamp.time}`;
  const part = cell.parts.get(id) ?? { plus: 0, minus: 0, basePlus: 0, baseMinus: 0 };
  // Setting an absent counter to zero counts +1 and -1, so that the counter becomes visible.
  const isNew = !isLive(cell) && delta === 0;
  const plus = part.plus + Math.max(delta, 0) + (isNew ? 1 : 0);
  const minus = part.minus + Math.max(-delta, 0) + (isNew ? 1 : 0);
  if (plus > COUNT_MAX || minus > COUNT_MAX) {
    return {
      kind: "invalid",
      key: entryKey,
      why: "the counter would exceed the range of safe integers",
    };
  }
  const parts = new Map(cell.parts).set(id, { ...part, stamp, plus, minus });
  draft.cells.set(cellKey("counter", entryKey), { kind: "counter", parts });
  return undefined;
}

function setMap(draft: Draft, set: EntrySet): Failure | undefined {
  const wanted = parseMap(set.value);
  if (wanted === undefined) return { kind: "invalid", key: set.key, why: "a map takes an object" };
  const key = cellKey("map", set.key);
  const cell = draft.cells.get(key);
  const fields = new Map<string, MapField>(cell?.kind === "map" ? cell.fields : []);
  for (const [name, value] of wanted) {
    const field = fields.get(name);
    if (field?.value !== undefined && compareBytes(field.value, value) === 0) continue;
    fields.set(name, { stamp: draft.stamp, value });
  }
  for (const [name, field] of fields) {
    if (wanted.has(name) || field.value === undefined) continue;
    fields.set(name, { stamp: draft.stamp, value: undefined });
  }
  const stored = cell?.kind === "map" ? cell.bare : undefined;
  const bare = wanted.size === 0 ? { stamp: draft.stamp, value: NOTHING } : stored;
  draft.cells.set(key, { kind: "map", fields, bare });
  return undefined;
}

const NOTHING = new Uint8Array(0);

function parseMap(value: Uint8Array): ReadonlyMap<string, Uint8Array> | undefined {
  const text = utf8Decode(value);
  if (text === undefined) return undefined;
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (cause: unknown) {
    if (cause instanceof SyntaxError) return undefined;
    throw cause;
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) return undefined;
  const fields = Object.entries(parsed);
  return new Map(fields.map(([name, field]) => [name, utf8Encode(JSON.stringify(field))]));
}

function setDocument(draft: Draft, set: EntrySet): Failure | undefined {
  if (!draft.documents.isValid(set.value)) {
    return { kind: "invalid", key: set.key, why: "the bytes are not an Automerge document" };
  }
  const key = cellKey("document", set.key);
  const cell = draft.cells.get(key);
  const lives = new Map(cell?.kind === "document" ? cell.lives : []);
  const oldest = [...lives].filter(([, life]) => life.bytes !== undefined).sort(byKey)[0];
  const id = oldest?.[0] ?? `${draft.stamp.node}@${draft.stamp.time}`;
  const stored = oldest?.[1].bytes;
  const bytes = stored === undefined ? set.value : draft.documents.merge(stored, set.value);
  lives.set(id, { stamp: draft.stamp, bytes });
  draft.cells.set(key, { kind: "document", lives });
  return undefined;
}

function byKey(a: readonly [string, unknown], b: readonly [string, unknown]): number {
  return compareText(a[0], b[0]);
}
