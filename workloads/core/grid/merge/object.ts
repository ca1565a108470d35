// The state of one Mst object: cells by key and kind, the stamp of its last deletion, and the
// latest stamp it ever had.
import type { Cell, CellKind } from "./cells.ts";
import { isLive } from "./cells.ts";
import type { Stamp } from "./stamp.ts";
import { isCovered } from "./stamp.ts";

/** An object as one replica knows it. */
export interface ObjectState {
  /** Everything of kinds register and map stamped at or before it is gone. */
  readonly deletedAt: Stamp | undefined;
  /** Makes the object exist even without entries; always after `deletedAt`. */
  readonly existsAt: Stamp | undefined;
  /** The latest stamp of any write to the object, a purged tombstone's included. */
  readonly modified: Stamp;
  /** By {@link cellKey}. No cell is empty, none is covered by `deletedAt`. */
  readonly cells: ReadonlyMap<string, Cell>;
}

const KIND_LETTERS: Readonly<Record<CellKind, string>> = {
  register: "r",
  counter: "c",
  map: "m",
  document: "d",
};

/**
 * Where the cell of an entry lies. Each kind has its own, so that cells of different kinds never
 * meet in a merge; a write removes what it sees of the other kinds.
 */
export function cellKey(kind: CellKind, entryKey: string): string {
  return KIND_LETTERS[kind] + entryKey;
}

const END_LETTER = "x";

/** Where it stands when the entry ends by itself; of the empty key: when the object does. */
export function endKey(entryKey: string): string {
  return END_LETTER + entryKey;
}

/** Whether the cell is no value but says when one ends. */
export function isEndKey(key: string): boolean {
  return key.startsWith(END_LETTER);
}

/** The entry that a cell key belongs to. */
export function entryKeyOf(key: string): string {
  return key.slice(1);
}

/** Drops what `deletedAt` covers; the result does not depend on when this is done. */
export function normalise(state: ObjectState): ObjectState {
  const { deletedAt } = state;
  if (deletedAt === undefined) return state;
  const cells = new Map<string, Cell>();
  for (const [key, cell] of state.cells) {
    // What was counted unseen survives a deletion, and still ends when it was to end.
    const left = isEndKey(key) ? cell : uncovered(cell, deletedAt);
    if (left !== undefined) cells.set(key, left);
  }
  const existsAt = isCovered(state.existsAt, deletedAt) ? undefined : state.existsAt;
  return { ...state, existsAt, cells };
}

function uncovered(cell: Cell, deletedAt: Stamp): Cell | undefined {
  if (cell.kind === "register") return isCovered(cell.stamp, deletedAt) ? undefined : cell;
  if (cell.kind !== "map") return cell;
  const fields = new Map([...cell.fields].filter(([, { stamp }]) => !isCovered(stamp, deletedAt)));
  const bare = isCovered(cell.bare?.stamp, deletedAt) ? undefined : cell.bare;
  if (fields.size === cell.fields.size && bare === cell.bare) return cell;
  return fields.size === 0 && bare === undefined ? undefined : { kind: "map", fields, bare };
}

/** Whether a reader sees the object. */
export function objectExists(state: ObjectState): boolean {
  if (state.existsAt !== undefined) return true;
  for (const [key, cell] of state.cells) if (isLive(cell) && !isEndKey(key)) return true;
  return false;
}

/**
 * Version of the object: a pure function of what was written to it, below 2^53, higher after every
 * write. 0 if it does not exist. Two replicas with the same writes have the same version; two
 * versions that are equal need not be the same object, therefore an ETag is version and digest.
 */
export function objectVersion(state: ObjectState | undefined): number {
  return state !== undefined && objectExists(state) ? state.modified.time : 0;
}
