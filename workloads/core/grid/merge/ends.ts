// Objects and entries that end by themselves. When they do stands in a register beside the cells,
// under the stamp of the write that said so, and merges like every other. Then they are as if their
// last write had deleted them: every replica that has the same writes makes the same of it, and a
// write that was not heard of when an object ended is not undone.
import { assert, utf8Decode, utf8Encode } from "#api/base/index.ts";

import type { Cell } from "./cells.ts";
import { endCell, isLive, latestStamp } from "./cells.ts";
import type { ObjectState } from "./object.ts";
import { entryKeyOf, isEndKey, normalise, objectExists } from "./object.ts";
import type { Stamp } from "./stamp.ts";
import { laterStamp, timeOfMs } from "./stamp.ts";

/** The register that says when an object or entry that is written under this stamp ends. */
export function endRegister(stamp: Stamp, endMs: number): Cell {
  return { kind: "register", stamp, value: utf8Encode(String(endMs)) };
}

interface End {
  readonly cellKey: string;
  /** Empty: the object. */
  readonly entryKey: string;
  readonly atMs: number;
  /** Something is there that can end. */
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

/** When entries end, by their key, in milliseconds since the epoch. The empty key is the object. */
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

/** The last write of what an end is about, and of the end itself. */
function lastOf(state: ObjectState, entryKey: string): Stamp {
  if (entryKey === "") return state.modified;
  let last: Stamp | undefined;
  for (const [, cell] of cellsOf(state, entryKey)) last = laterStamp(last, latestStamp(cell));
  return last ?? state.modified;
}

/**
 * The first stamp time at which a cut that every member has acknowledged lets go of something by an
 * end; undefined: there is none. An end outlives what it is about until then: a count or an edit
 * that a deletion had not seen goes on, and has to end like the rest.
 */
export function firstEndTime(state: ObjectState): number | undefined {
  const times = endsOf(state).map((end) =>
    end.hasValue ? timeOfMs(end.atMs) : lastOf(state, end.entryKey).time,
  );
  return times.length === 0 ? undefined : times.reduce((a, b) => Math.min(a, b));
}

/** Ends of which nothing is left that they are about, as of such a cut. */
export function idleEnds(state: ObjectState, cutTime: number): ReadonlySet<string> {
  const idle = endsOf(state).filter(
    (end) => !end.hasValue && lastOf(state, end.entryKey).time <= cutTime,
  );
  return new Set(idle.map(({ cellKey }) => cellKey));
}

/** What is left of an object when some of it has ended. */
export interface EndedCells {
  /** With what has ended deleted, under the given stamp or that of its last write. */
  readonly cells: Map<string, Cell>;
  /** The object is not there any more. */
  readonly isOver: boolean;
  /** The last end, in stamp time. */
  readonly lastTime: number;
}

/** The cells as of this wall-clock time; undefined: nothing has ended. */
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
 * The object as a reader sees it at this wall-clock time; the same one if nothing has ended. Its
 * tombstones are as old as the values were.
 */
export function objectAsOf(state: ObjectState, nowMs: number): ObjectState {
  const { modified } = state;
  const ended = endedCells(state, nowMs, undefined);
  if (ended === undefined) return state;
  const { cells, isOver, lastTime } = ended;
  if (isOver) return normalise({ deletedAt: modified, existsAt: undefined, modified, cells });
  // The object has changed, and so does its version: to just before any write that can follow.
  const changed = { time: lastTime - 1, node: modified.node };
  return { ...state, modified: laterStamp(modified, changed) ?? modified, cells };
}
