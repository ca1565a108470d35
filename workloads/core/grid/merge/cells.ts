// Cells: the mergeable values that entries of Mst objects are made of. Every kind is a join
// semilattice, so replicas that have seen the same writes hold the same value, regardless of the
// order, repetition or route of those writes. A deleted value stays as a tombstone until every
// member has acknowledged it (workloads/core/grid/mst/acks.ts).
//
// Sources: Shapiro et al., "A comprehensive study of CRDTs" (INRIA RR-7506) 3.1.3 PN-Counter, 3.2.1
// LWW-Register; Baquero et al., "The problem with embedded CRDT counters" (PaPoC 2016) for counters
// that can be reset: the increments that a reset has seen are recorded, not subtracted.
//
// | kind     | concurrent writes                     | delete                                  |
// |----------|---------------------------------------|-----------------------------------------|
// | register | the later stamp wins                  | as a write; the later of both wins      |
// | counter  | all increments count                  | takes back the increments it has seen   |
// | map      | per field the later stamp wins        | per field, of the fields it has seen    |
// |          | (without fields: as a register)       |                                         |
// | document | both edits are merged by the library  | ends the lives it has seen              |
import { compareBytes } from "../store/index.ts";

import { compareStamps, type Stamp } from "./stamp.ts";

/** A last-writer-wins register. */
export interface RegisterCell {
  readonly kind: "register";
  readonly stamp: Stamp;
  /** Undefined if the register is a tombstone. */
  readonly value: Uint8Array | undefined;
}

/** One node's share of a counter. All of its counts only grow. */
export interface CounterPart {
  /** The stamp of the last increment or reset of this part. */
  readonly stamp: Stamp;
  readonly plus: number;
  readonly minus: number;
  /** The amounts of `plus` and `minus` that resets have cancelled. */
  readonly basePlus: number;
  readonly baseMinus: number;
}

/** A counter: the sum of the parts of all nodes, keyed `<node>@<time of first increment>`. */
export interface CounterCell {
  readonly kind: "counter";
  readonly parts: ReadonlyMap<string, CounterPart>;
}

/** A field of a map; `value` undefined is a tombstone. */
export interface MapField {
  readonly stamp: Stamp;
  readonly value: Uint8Array | undefined;
}

/** A map with one last-writer-wins register per field. */
export interface MapCell {
  readonly kind: "map";
  readonly fields: ReadonlyMap<string, MapField>;
  /** The last write that set the map without any field. It lets an empty map exist. */
  readonly bare: MapField | undefined;
}

/** One life of a document, from its creation to its deletion; `bytes` undefined once deleted. */
export interface DocumentLife {
  readonly stamp: Stamp;
  readonly bytes: Uint8Array | undefined;
}

/**
 * A document of a CRDT library. Each life (creation to deletion) has the key
 * `<node>@<time of creation>`.
 */
export interface DocumentCell {
  readonly kind: "document";
  readonly lives: ReadonlyMap<string, DocumentLife>;
}

/** A cell of any kind. */
export type Cell = RegisterCell | CounterCell | MapCell | DocumentCell;
/** The kinds of cells. */
export type CellKind = Cell["kind"];

/** The operations needed to merge documents. workloads/odgm implements them with Automerge. */
export interface Documents {
  /** Joins both histories. Commutative, associative and idempotent up to {@link identity}. */
  merge(a: Uint8Array, b: Uint8Array): Uint8Array;
  /** Returns equal bytes for documents with the same history, however they are encoded. */
  identity(document: Uint8Array): Uint8Array;
  /** Whether these bytes from a client are a valid document. */
  isValid(document: Uint8Array): boolean;
}

/** The largest count that a number represents exactly. */
export const COUNT_MAX = Number.MAX_SAFE_INTEGER;

/** Merges two cells of the same kind (the CRDT join). */
export function mergeCells(a: Cell, b: Cell, documents: Documents): Cell {
  if (a.kind === "register" && b.kind === "register") return mergeRegisters(a, b);
  if (a.kind === "counter" && b.kind === "counter") {
    return { kind: "counter", parts: mergeMaps(a.parts, b.parts, mergeParts) };
  }
  if (a.kind === "map" && b.kind === "map") {
    const fields = mergeMaps(a.fields, b.fields, laterField);
    return { kind: "map", fields, bare: laterBare(a.bare, b.bare) };
  }
  if (a.kind === "document" && b.kind === "document") {
    const join = (x: DocumentLife, y: DocumentLife): DocumentLife => mergeLives(x, y, documents);
    return { kind: "document", lives: mergeMaps(a.lives, b.lives, join) };
  }
  throw new Error(`cells of the kinds ${a.kind} and ${b.kind} have different keys`);
}

function mergeRegisters(a: RegisterCell, b: RegisterCell): RegisterCell {
  return isLater(b, a) ? b : a;
}

function laterField(a: MapField, b: MapField): MapField {
  return isLater(b, a) ? b : a;
}

function laterBare(a: MapField | undefined, b: MapField | undefined): MapField | undefined {
  return a === undefined || b === undefined ? (a ?? b) : laterField(a, b);
}

/** Every register of a map. */
export function registersOf({ fields, bare }: MapCell): readonly MapField[] {
  return bare === undefined ? [...fields.values()] : [...fields.values(), bare];
}

/**
 * Compares stamps. Only initial values and damage give two values one stamp; then a tombstone wins,
 * or else the greater bytes.
 */
function isLater(a: MapField, b: MapField): boolean {
  const order = compareStamps(a.stamp, b.stamp);
  if (order !== 0) return order > 0;
  if (a.value === undefined || b.value === undefined) {
    return a.value === undefined && b.value !== undefined;
  }
  return compareBytes(a.value, b.value) > 0;
}

function mergeParts(a: CounterPart, b: CounterPart): CounterPart {
  return {
    stamp: later(a.stamp, b.stamp),
    plus: Math.max(a.plus, b.plus),
    minus: Math.max(a.minus, b.minus),
    basePlus: Math.max(a.basePlus, b.basePlus),
    baseMinus: Math.max(a.baseMinus, b.baseMinus),
  };
}

function mergeLives(a: DocumentLife, b: DocumentLife, documents: Documents): DocumentLife {
  const stamp = later(a.stamp, b.stamp);
  if (a.bytes === undefined || b.bytes === undefined) return { stamp, bytes: undefined };
  if (compareBytes(a.bytes, b.bytes) === 0) return { stamp, bytes: a.bytes };
  return { stamp, bytes: documents.merge(a.bytes, b.bytes) };
}

function later(a: Stamp, b: Stamp): Stamp {
  return compareStamps(a, b) >= 0 ? a : b;
}

function mergeMaps<T>(
  a: ReadonlyMap<string, T>,
  b: ReadonlyMap<string, T>,
  join: (x: T, y: T) => T,
): ReadonlyMap<string, T> {
  const merged = new Map(a);
  for (const [key, value] of b) {
    const other = merged.get(key);
    merged.set(key, other === undefined ? value : join(other, value));
  }
  return merged;
}

/** Whether the cell has a value that readers can see. */
export function isLive(cell: Cell): boolean {
  switch (cell.kind) {
    case "register":
      return cell.value !== undefined;
    case "counter":
      return [...cell.parts.values()].some((part) => !isSpent(part));
    case "map":
      return registersOf(cell).some((field) => field.value !== undefined);
    case "document":
      return [...cell.lives.values()].some((life) => life.bytes !== undefined);
  }
}

/** Returns the cell with all its visible values replaced by tombstones with this stamp. */
export function endCell(cell: Cell, stamp: Stamp): Cell {
  switch (cell.kind) {
    case "register":
      return cell.value === undefined ? cell : { kind: "register", stamp, value: undefined };
    case "counter": {
      const end = [...cell.parts].map(([id, part]) => {
        const { plus, minus } = part;
        const isDone = part.basePlus === plus && part.baseMinus === minus;
        return [
          id,
          isDone ? part : { stamp, plus, minus, basePlus: plus, baseMinus: minus },
        ] as const;
      });
      return { kind: "counter", parts: new Map(end) };
    }
    case "map": {
      const gone = (field: MapField): MapField =>
        field.value === undefined ? field : { stamp, value: undefined };
      const fields = new Map([...cell.fields].map(([key, field]) => [key, gone(field)] as const));
      return { kind: "map", fields, bare: cell.bare && gone(cell.bare) };
    }
    case "document": {
      const end = [...cell.lives].map(
        ([id, life]) =>
          [id, life.bytes === undefined ? life : { stamp, bytes: undefined }] as const,
      );
      return { kind: "document", lives: new Map(end) };
    }
  }
}

/** Whether resets have cancelled all increments of this part. */
export function isSpent(part: CounterPart): boolean {
  // A part with equal increments and decrements is still visible, as a count of zero.
  return part.plus <= part.basePlus && part.minus <= part.baseMinus;
}

/** The counter's value; may be negative. */
export function countOf(cell: CounterCell): number {
  let total = 0;
  for (const part of cell.parts.values()) {
    total += part.plus - part.basePlus - (part.minus - part.baseMinus);
  }
  return total;
}

/** The latest stamp in the cell; undefined if it is empty. */
export function latestStamp(cell: Cell): Stamp | undefined {
  if (cell.kind === "register") return cell.stamp;
  let latest: Stamp | undefined;
  for (const { stamp } of partsOf(cell)) {
    if (latest === undefined || compareStamps(stamp, latest) > 0) latest = stamp;
  }
  return latest;
}

/**
 * The latest stamp among the cell's visible values; undefined if it has none. Unlike
 * {@link latestStamp}, it stays the same when tombstones are purged.
 */
export function latestLiveStamp(cell: Cell): Stamp | undefined {
  switch (cell.kind) {
    case "register":
      return cell.value === undefined ? undefined : cell.stamp;
    case "counter":
      return latestOf(cell.parts.values(), (part) => !isSpent(part));
    case "map":
      return latestOf(registersOf(cell), (field) => field.value !== undefined);
    case "document":
      return latestOf(cell.lives.values(), (life) => life.bytes !== undefined);
  }
}

function latestOf<T extends { readonly stamp: Stamp }>(
  parts: Iterable<T>,
  isSeen: (part: T) => boolean,
): Stamp | undefined {
  let latest: Stamp | undefined;
  for (const part of parts) {
    if (isSeen(part)) latest = latest === undefined ? part.stamp : later(latest, part.stamp);
  }
  return latest;
}

/** The cell without tombstones stamped at or below `cutTime`; undefined if nothing is left. */
export function purgeCell(cell: Cell, cutTime: number): Cell | undefined {
  return partsOnly(cell, ({ time }, isTombstone) => !isTombstone || time > cutTime);
}

/** The parts of the cell stamped after `cutTime`, including tombstones; undefined if none. */
export function cellSince(cell: Cell, cutTime: number): Cell | undefined {
  return partsOnly(cell, ({ time }) => time > cutTime);
}

/** Filters the cell's parts. Returns the same cell if all pass, and undefined if none does. */
function partsOnly(
  cell: Cell,
  passes: (stamp: Stamp, isTombstone: boolean) => boolean,
): Cell | undefined {
  const isKept = ({ stamp, value }: MapField): boolean => passes(stamp, value === undefined);
  switch (cell.kind) {
    case "register":
      return isKept(cell) ? cell : undefined;
    case "counter": {
      const parts = keep(cell.parts, (part) => passes(part.stamp, isSpent(part)));
      return parts === undefined ? cell : parts.size > 0 ? { kind: "counter", parts } : undefined;
    }
    case "map": {
      const fields = keep(cell.fields, isKept) ?? cell.fields;
      const bare = cell.bare === undefined || isKept(cell.bare) ? cell.bare : undefined;
      if (fields === cell.fields && bare === cell.bare) return cell;
      return fields.size === 0 && bare === undefined ? undefined : { kind: "map", fields, bare };
    }
    case "document": {
      const lives = keep(cell.lives, ({ stamp, bytes }) => passes(stamp, bytes === undefined));
      return lives === undefined ? cell : lives.size > 0 ? { kind: "document", lives } : undefined;
    }
  }
}

/** The earliest stamp time of a tombstone in the cell; undefined if there is none. */
export function earliestTombstone(cell: Cell): number | undefined {
  let earliest: number | undefined;
  const see = (isTombstone: boolean, { time }: Stamp): void => {
    if (isTombstone && (earliest === undefined || time < earliest)) earliest = time;
  };
  switch (cell.kind) {
    case "register":
      see(cell.value === undefined, cell.stamp);
      break;
    case "counter":
      for (const part of cell.parts.values()) see(isSpent(part), part.stamp);
      break;
    case "map":
      for (const field of registersOf(cell)) see(field.value === undefined, field.stamp);
      break;
    case "document":
      for (const life of cell.lives.values()) see(life.bytes === undefined, life.stamp);
      break;
  }
  return earliest;
}

function partsOf(cell: Exclude<Cell, RegisterCell>): Iterable<{ readonly stamp: Stamp }> {
  if (cell.kind === "counter") return cell.parts.values();
  return cell.kind === "map" ? registersOf(cell) : cell.lives.values();
}

/** Filters a map by value. Returns undefined if no entry would be removed. */
function keep<T>(
  all: ReadonlyMap<string, T>,
  passes: (value: T) => boolean,
): ReadonlyMap<string, T> | undefined {
  const kept = new Map([...all].filter(([, value]) => passes(value)));
  return kept.size === all.size ? undefined : kept;
}
