// Deliberate bugs in mergeable values.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CELLS = "workloads/core/grid/merge/cells.ts";
const OBJECT = "workloads/core/grid/merge/object.ts";
const WRITE = "workloads/core/grid/merge/write.ts";
const inMerge = testsOf("workloads/core/grid/merge/object.test.ts");
const LAWS = inMerge(
  "laws of the join is commutative, associative and idempotent on every state that writes can reach",
);

/** Mutants of cells, objects and local writes. */
export const MERGE_MUTANTS: readonly Mutant[] = [
  {
    id: "register-earlier-wins",
    breaks: "of two writes the earlier one stays",
    file: CELLS,
    find: "  if (order !== 0) return order > 0;",
    replace: "  if (order !== 0) return order < 0;",
    killers: [inMerge("register takes the later write, and the greater node of one time")],
  },
  {
    id: "register-tie-by-arrival",
    breaks: "two writes of one moment end differently on two replicas",
    file: "workloads/core/grid/merge/stamp.ts",
    find: "  return a.node < b.node ? -1 : 1;",
    replace: "  return 0;",
    killers: [inMerge("register takes the later write, and the greater node of one time")],
  },
  {
    id: "counter-counts-twice",
    breaks: "increments that arrive again count again",
    file: CELLS,
    find: "    plus: Math.max(a.plus, b.plus),",
    replace: "    plus: a.plus + b.plus,",
    killers: [LAWS],
  },
  {
    id: "reset-not-recorded",
    breaks: "a deleted counter shows its old value",
    file: CELLS,
    find: "{ stamp, plus, minus, basePlus: plus, baseMinus: minus }",
    replace: "{ stamp, plus, minus, basePlus: 0, baseMinus: 0 }",
    killers: [inMerge("counter keeps increments that a delete had not seen")],
  },
  {
    id: "counter-reuses-its-part",
    breaks: "increments after a purge are swallowed by the old part of a replica that has it still",
    file: WRITE,
    find: "  const id = own ?? `${stamp.node}@${stamp.time}`;",
    replace: "  const id = own ?? `${stamp.node}@`;",
    killers: [inMerge("counter keeps counting when only one replica has purged its tombstone")],
  },
  {
    id: "map-write-stamps-everything",
    breaks: "writing a map undoes what others wrote to fields that it did not change",
    file: WRITE,
    find: "    if (field?.value !== undefined && compareBytes(field.value, value) === 0) continue;\n",
    replace: "",
    killers: [inMerge("map merges by field, and leaves fields alone that a write did not change")],
  },
  {
    id: "map-field-never-deleted",
    breaks: "a field that a write leaves out stays",
    file: WRITE,
    find: "    if (wanted.has(name) || field.value === undefined) continue;",
    replace: "    if (wanted.has(name) || field.value !== undefined) continue;",
    killers: [inMerge("map merges by field, and leaves fields alone that a write did not change")],
  },
  {
    id: "delete-spares-what-it-has-not-seen",
    breaks: "an earlier write comes back after a later delete of the object",
    file: OBJECT,
    find: '  if (cell.kind === "register") return isCovered(cell.stamp, deletedAt) ? undefined : cell;',
    replace: '  if (cell.kind === "register") return cell;',
    killers: [
      inMerge(
        "register is gone with an object deleted later, also if the deleting member had not seen it",
      ),
    ],
  },
  {
    id: "purge-takes-the-living",
    breaks: "old values go with the tombstones",
    file: CELLS,
    find: "({ time }, isTombstone) => !isTombstone || time > cutTime",
    replace: "({ time }) => time > cutTime",
    killers: [
      inMerge("laws of the join never moves the version back, and `modified` covers every stamp"),
    ],
  },
  {
    id: "version-forgets",
    breaks: "the version goes back when a tombstone is merged away",
    file: "workloads/core/grid/merge/join.ts",
    find: "    modified: laterStamp(a.modified, b.modified) ?? a.modified,",
    replace: "    modified: a.modified,",
    killers: [LAWS],
  },
  {
    id: "write-that-cannot-win",
    breaks: "a write behind a stamp of the future is acknowledged and lost",
    file: WRITE,
    find: "compareStamps(stored.modified, issued) >= 0;",
    replace: "compareStamps(stored.modified, issued) === 0;",
    killers: [inMerge("writes win against a stamp of the future")],
  },
  {
    id: "document-edits-overwrite",
    breaks: "of two lives of a document only one is shown",
    file: "workloads/core/grid/merge/view.ts",
    find: "      return all.reduce((a, b) => documents.merge(a, b));",
    replace: "      return all.reduce((a) => a);",
    killers: [
      inMerge("document merges documents created concurrently, and deletes only those it has seen"),
    ],
  },
  {
    id: "initial-value-wins",
    breaks: "an initial value overwrites the change of another replica",
    file: WRITE,
    find: "set.isInitial === true ? draft.lowest(set.key) : draft.stamp",
    replace: "draft.stamp",
    killers: [
      testsOf("workloads/odgm/shards/mst/mst-initial-values.test.ts")(
        "the initial value of a new object yields to an earlier change",
      ),
    ],
  },
  {
    id: "initial-value-below-cut",
    breaks: "a tombstone that only another replica still has deletes an initial value",
    file: WRITE,
    find: "Math.max(cut, ...times)",
    replace: "Math.max(0, ...times)",
    killers: [inMerge("an initial register replaces a deleted entry, but no concurrent change")],
  },
];
