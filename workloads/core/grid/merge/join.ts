// Merges two replicas' states of an object. Objects are a join semilattice like their cells:
// `mergeObjects` is commutative, associative and idempotent, which object.test.ts checks as
// properties.
import { mergeCells, type Documents } from "./cells.ts";
import { objectAsOf } from "./ends.ts";
import { normalise, type ObjectState } from "./object.ts";
import { laterStamp, msOfTime } from "./stamp.ts";

/**
 * Joins two states of one object. Data that had expired on one side when the other was last written
 * is expired first: the writing replica may have purged it and no longer lists it. A stamp in the
 * future does not tell when that was, so data that expires after `latestMs` is kept.
 */
export function mergeObjects(
  one: ObjectState,
  two: ObjectState,
  documents: Documents,
  latestMs = Number.POSITIVE_INFINITY,
): ObjectState {
  const a = objectAsOf(one, Math.min(msOfTime(two.modified.time), latestMs));
  const b = objectAsOf(two, Math.min(msOfTime(one.modified.time), latestMs));
  const cells = new Map(a.cells);
  for (const [key, cell] of b.cells) {
    const other = cells.get(key);
    cells.set(key, other === undefined ? cell : mergeCells(other, cell, documents));
  }
  return normalise({
    deletedAt: laterStamp(a.deletedAt, b.deletedAt),
    existsAt: laterStamp(a.existsAt, b.existsAt),
    modified: laterStamp(a.modified, b.modified) ?? a.modified,
    cells,
  });
}
