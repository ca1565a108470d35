// Removes tombstones and expired values below a cut that every member has acknowledged.
import { cellSince, earliestTombstone, purgeCell, type Cell } from "./cells.ts";
import { firstEndTime, idleEnds, objectAsOf } from "./ends.ts";
import type { ObjectState } from "./object.ts";
import { msOfTime, type Stamp } from "./stamp.ts";

/**
 * Removes the values that expired, and the tombstones that were stamped, at or before `cutTime`.
 * Returns undefined if the object is then empty, and the same instance if there is nothing to
 * purge. Every member must have acknowledged the cut.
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
 * The part of the object stamped after `cutTime`; undefined if there is none. If every member has
 * acknowledged the cut, this part is safe to merge even from a replica that may have missed
 * deletions: the other replicas already hold all older data that was not deleted.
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
