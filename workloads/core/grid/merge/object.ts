// The state of one Mst object: cells by key and kind, the stamp of its last deletion, and the
// latest stamp it ever had.
import { isLive, type Cell, type CellKind } from "./cells.ts";
import { isCovered, type Stamp } from "./stamp.ts";

/** An object as one replica knows it. */
export interface ObjectState {
  /** The last deletion. It removes all registers and map fields stamped at or before it. */
  readonly deletedAt: Stamp | undefined;
  /**
   * The stamp of the write that makes the object exist even without entries. It is always after
   * `deletedAt`.
   */
  readonly existsAt: Stamp | undefined;
  /** The latest stamp of any write to the object, a purged tombstone's included. */
  readonly modified: Stamp;
  /** Keyed by {@link cellKey}. No cell is empty or covered by `deletedAt`. */
  readonly cells: ReadonlyMap<string, Cell>;
}

const KIND_LETTERS: Readonly<Record<CellKind, string>> = {
  register: "r",
  counter: "c",
  map: "m",
  document: "d",
};

/**
 * The key of an entry's cell. Each kind has its own prefix, so that cells of different kinds are
 * never merged with each other; a write deletes the visible cells of the other kinds.
 */
export function cellKey(kind: CellKind, entryKey: string): string {
  return KIND_LETTERS[kind] + entryKey;
}

const END_LETTER = "x";

/** The key of an entry's expiry register. The empty entry key stands for the object. */
export function endKey(entryKey: string): string {
  return END_LETTER + entryKey;
}

/** Whether the key is that of an expiry register rather than a value. */
export function isEndKey(key: string): boolean {
  return key.startsWith(END_LETTER);
}

/** The entry that a cell key belongs to. */
export function entryKeyOf(key: string): string {
  return key.slice(1);
}

/** Drops the values that `deletedAt` covers. The result does not depend on when this runs. */
export function normalise(state: ObjectState): ObjectState {
  const { deletedAt } = state;
  if (deletedAt === undefined) return state;
  const cells = new Map<string, Cell>();
  for (const [key, cell] of state.cells) {
    // Keep expiry registers: a concurrent increment survives the deletion and must expire.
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

/** Whether the object exists for readers. */
export function objectExists(state: ObjectState): boolean {
  if (state.existsAt !== undefined) return true;
  for (const [key, cell] of state.cells) if (isLive(cell) && !isEndKey(key)) return true;
  return false;
}

/**
 * The object's version: a pure function of its writes, below 2^53 and higher after every write; 0
 * if the object does not exist. Replicas with the same writes have the same version. Equal versions
 * do not imply equal content, so an ETag contains both version and digest.
 */
export function objectVersion(state: ObjectState | undefined): number {
  return state !== undefined && objectExists(state) ? state.modified.time : 0;
}
