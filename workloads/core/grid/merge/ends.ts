// Expiry of objects and entries. The expiry time (the "end") is stored in a register beside the
// value cells, stamped by the write that set it, and merges like any other register. An expired
// value is treated as if its last write had deleted it. Replicas with the same writes therefore
// agree, and expiry does not undo a write that the replica had not yet received.
import { assert, utf8Decode, utf8Encode } from "#api/base/index.ts";

import { endCell, isLive, latestStamp, type Cell } from "./cells.ts";
import { entryKeyOf, isEndKey, normalise, objectExists, type ObjectState } from "./object.ts";
import { laterStamp, timeOfMs, type Stamp } from "./stamp.ts";

/** Creates the register that holds the expiry time of an object or entry. */
export function endRegister(stamp: Stamp, endMs: number): Cell {
  return { kind: "register", stamp, value: utf8Encode(String(endMs)) };
}

interface End {
  readonly cellKey: string;
  /** The key of the expiring entry; empty if the whole object expires. */
  readonly entryKey: string;
  readonly atMs: number;
  /** Whether the entry or object still has a visible value that can expire. */
  readonly hasValue: boolean;
}

function endsOf(state: ObjectState): readonly End[] {
  const ends: End[] = [];
  for (const [key, cell] of state.cells) {
    if (!isEndKey(key) || cell.kind !== "register" || cell.value === undefined) continue;
    const atMs = Number(utf8Decode(cell.value));
    assert(Number.isSafeInteger(atMs), "an end is a time");
    const entryKey = entryKeyOf(key);
    ends.push({ cellKey: key, entryKey, atMs, hasValue: hasValue(state, entryKey) });
  }
  return ends;
}

/** Expiry times by entry key, in ms since the epoch. The empty key stands for the object. */
export function endTimes(state: ObjectState): ReadonlyMap<string, number> {
  const ends = endsOf(state).filter((end) => end.hasValue);
  return new Map(ends.map(({ entryKey, atMs }) => [entryKey, atMs]));
}

function hasValue(state: ObjectState, entryKey: string): boolean {
  if (entryKey === "") return objectExists(state);
  return cellsOf(state, entryKey).some(([key, cell]) => !isEndKey(key) && isLive(cell));
}

function cellsOf(state: ObjectState, entryKey: string): readonly (readonly [string, Cell])[] {
  return [...state.cells].filter(([key]) => entryKeyOf(key) === entryKey);
}

/** The latest stamp of the entry (or object), including that of its expiry register. */
function lastOf(state: ObjectState, entryKey: string): Stamp {
  if (entryKey === "") return state.modified;
  let last: Stamp | undefined;
  for (const [, cell] of cellsOf(state, entryKey)) last = laterStamp(last, latestStamp(cell));
  return last ?? state.modified;
}

/**
 * The earliest cut time at which expiry lets a purge remove data; undefined if the object has no
 * expiry register. The register is kept after a deletion until that cut is acknowledged, because a
 * concurrent increment or edit survives the deletion and must still expire.
 */
export function firstEndTime(state: ObjectState): number | undefined {
  const times = endsOf(state).map((end) =>
    end.hasValue ? timeOfMs(end.atMs) : lastOf(state, end.entryKey).time,
  );
  return times.length === 0 ? undefined : times.reduce((a, b) => Math.min(a, b));
}

/** Keys of the expiry registers whose entry has no value and no write after `cutTime`. */
export function idleEnds(state: ObjectState, cutTime: number): ReadonlySet<string> {
  const idle = endsOf(state).filter(
    (end) => !end.hasValue && lastOf(state, end.entryKey).time <= cutTime,
  );
  return new Set(idle.map(({ cellKey }) => cellKey));
}

/** An object's cells after expiry has been applied. */
export interface EndedCells {
  /** Expired values are tombstones, with the given stamp or that of their last write. */
  readonly cells: Map<string, Cell>;
  /** Whether the object itself has expired. */
  readonly isOver: boolean;
  /** The latest expiry time that has passed, as a stamp time. */
  readonly lastTime: number;
}

/** Applies expiry as of this wall-clock time. Returns undefined if no value has expired. */
export function endedCells(
  state: ObjectState,
  nowMs: number,
  stamp: Stamp | undefined,
): EndedCells | undefined {
  const due = endsOf(state).filter((end) => end.hasValue && end.atMs <= nowMs);
  if (due.length === 0) return undefined;
  const isOver = due.some(({ entryKey }) => entryKey === "");
  const cells = new Map(state.cells);
  for (const { entryKey } of due) {
    const last = stamp ?? lastOf(state, entryKey);
    const ended = entryKey === "" ? [...state.cells] : cellsOf(state, entryKey);
    for (const [key, cell] of ended) if (!isEndKey(key)) cells.set(key, endCell(cell, last));
  }
  const lastMs = due.reduce((ms, { atMs }) => Math.max(ms, atMs), 0);
  return { cells, isOver, lastTime: timeOfMs(lastMs) };
}

/**
 * The object as a reader sees it at this wall-clock time; the same instance if no value has
 * expired. The tombstone of an expired value keeps the stamp of the value's last write.
 */
export function objectAsOf(state: ObjectState, nowMs: number): ObjectState {
  const { modified } = state;
  const ended = endedCells(state, nowMs, undefined);
  if (ended === undefined) return state;
  const { cells, isOver, lastTime } = ended;
  if (isOver) return normalise({ deletedAt: modified, existsAt: undefined, modified, cells });
  // Expiry changes the object, so raise its version to just below that of any later write.
  const changed = { time: lastTime - 1, node: modified.node };
  return { ...state, modified: laterStamp(modified, changed) ?? modified, cells };
}
