// Mergeable (CRDT) objects, as Mst shards store them. The code is pure.
export type {
  Cell,
  CellKind,
  CounterCell,
  CounterPart,
  DocumentCell,
  DocumentLife,
  Documents,
  MapCell,
  MapField,
  RegisterCell,
} from "./cells.ts";
export { COUNT_MAX, countOf, isLive, mergeCells, purgeCell } from "./cells.ts";
export { decodeObject, digestInput, encodeObject } from "./codec.ts";
export { endTimes, objectAsOf } from "./ends.ts";
export { mergeObjects } from "./join.ts";
export type { ObjectState } from "./object.ts";
export { cellKey, entryKeyOf, normalise, objectExists, objectVersion } from "./object.ts";
export { earliestTombstoneOf, objectSince, purgeObject } from "./purge.ts";
export type { Stamp } from "./stamp.ts";
export {
  compareStamps,
  isCovered,
  laterStamp,
  msOfTime,
  STAMP_EPOCH_MS,
  STAMPS_PER_MS,
  timeOfMs,
} from "./stamp.ts";
export type { VisibleEntry } from "./view.ts";
export { visibleEntries } from "./view.ts";
export type { EntrySet, MergeOutcome, MergeWrite, WriteTimes } from "./write.ts";
export { applyMergeWrite } from "./write.ts";
