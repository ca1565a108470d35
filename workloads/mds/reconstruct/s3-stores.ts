// The metadata of the reconstructed maps of S3 stores. Pure.
//
// A store that recovered its index from a part of its journal would lose the rest. So each map is
// created with the annotation rawstor.io/s3-incomplete, which goes once the store has all its maps.
import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { segmentMarksOf, type SegmentMarks } from "#api/workload/s3/s3-marks.ts";

import type { FoundVolume } from "./plan.ts";

/** The marks of a new map; undefined unless its volume belongs to a store. */
export function incompleteMarksOf({ owner, newer }: FoundVolume): SegmentMarks | undefined {
  const [namespace = "", name = ""] = owner.split("/");
  const marks = segmentMarksOf({ features: newer.features ?? [], volume: { namespace, name } });
  if (marks === undefined) return undefined;
  return { ...marks, annotations: { ...marks.annotations, [ANNOTATIONS.s3Incomplete]: "true" } };
}

/** The stores of which a map is still missing or outdated once those of `stored` are written. */
export function incompleteStores(
  all: readonly FoundVolume[],
  stored: readonly FoundVolume[],
): ReadonlySet<string> {
  const done = new Set(stored.map(({ id }) => id));
  const left = all.filter(
    ({ id, step }) => step.kind !== "keep" && step.kind !== "skip" && !done.has(id),
  );
  return new Set(left.flatMap((one) => incompleteMarksOf(one)?.labels[LABELS.s3Store] ?? []));
}

/** Marks a retained map that an earlier release has reconstructed; undefined for any other. */
export function withMissingMarks(map: RawstorMap, found?: FoundVolume): RawstorMap | undefined {
  const { metadata, spec } = map;
  const marks = found && incompleteMarksOf(found);
  const isMarked = metadata.labels?.[LABELS.s3Store] !== undefined;
  if (marks === undefined || isMarked || spec.volume !== undefined) return undefined;
  const labels = { ...metadata.labels, ...marks.labels };
  const annotations = { ...metadata.annotations, ...marks.annotations };
  return { ...map, metadata: { ...metadata, labels, annotations } };
}

/** The map without the annotation; undefined if it has none or its store is incomplete. */
export function asComplete(
  map: RawstorMap,
  incomplete: ReadonlySet<string>,
): RawstorMap | undefined {
  const { metadata } = map;
  const { [ANNOTATIONS.s3Incomplete]: mark, ...annotations } = metadata.annotations ?? {};
  const store = metadata.labels?.[LABELS.s3Store] ?? "";
  if (mark === undefined || incomplete.has(store)) return undefined;
  return { ...map, metadata: { ...metadata, annotations } };
}
