// What may be forgotten of an object once every member has acknowledged a cut.
import type { Cell } from "./cells.ts";
import { cellSince, earliestTombstone, purgeCell } from "./cells.ts";
import { firstEndTime, idleEnds, objectAsOf } from "./ends.ts";
import type { ObjectState } from "./object.ts";
import type { Stamp } from "./stamp.ts";
import { msOfTime } from "./stamp.ts";

/**
 * The object without what ended, and tombstones that are stamped, at or below `cutTime`; undefined
 * if nothing is left of it. The same object if there is nothing to purge. Only for a cut that every
 * member has acknowledged.
 */
export function purgeObject(stored: ObjectState, cutTime: number): ObjectState | undefined {
  const state = objectAsOf(stored, msOfTime(cutTime));
  let changed = state !== stored;
  const idle = idleEnds(state, cutTime);
  const cells = new Map<string, Cell>();
  for (const [key, cell] of state.cells) {
    const left = idle.has(key) ? undefined : purgeCell(cell, cutTime);
    if (left !== cell) changed = true;
    if (left !== undefined) cells.set(key, left);
  }
  const isOld = state.deletedAt !== undefined && state.deletedAt.time <= cutTime;
  const deletedAt = isOld ? undefined : state.deletedAt;
  if (cells.size === 0 && deletedAt === undefined && state.existsAt === undefined) return undefined;
  return changed || isOld ? { ...state, deletedAt, cells } : state;
}

/**
 * What of the object is stamped after `cutTime`; undefined if nothing is. Of a replica that may
 * have lost deletions this can be merged, with such a cut: what is older every other one has,
 * unless it was deleted.
 */
export function objectSince(state: ObjectState, cutTime: number): ObjectState | undefined {
  const since = (stamp: Stamp | undefined): Stamp | undefined =>
    stamp !== undefined && stamp.time > cutTime ? stamp : undefined;
  const cells = new Map<string, Cell>();
  for (const [key, cell] of state.cells) {
    const left = cellSince(cell, cutTime);
    if (left !== undefined) cells.set(key, left);
  }
  const deletedAt = since(state.deletedAt);
  const existsAt = since(state.existsAt);
  if (cells.size === 0 && deletedAt === undefined && existsAt === undefined) return undefined;
  return { ...state, deletedAt, existsAt, cells };
}

/** The earliest stamp time that {@link purgeObject} could remove; undefined if none. */
export function earliestTombstoneOf(state: ObjectState): number | undefined {
  let earliest = state.deletedAt?.time;
  const endTime = firstEndTime(state);
  if (endTime !== undefined && (earliest === undefined || endTime < earliest)) earliest = endTime;
  for (const cell of state.cells.values()) {
    const time = earliestTombstone(cell);
    if (time !== undefined && (earliest === undefined || time < earliest)) earliest = time;
  }
  return earliest;
}
