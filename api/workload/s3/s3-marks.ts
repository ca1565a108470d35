// The marks by which a store finds the maps of its volumes that have no RawstorVolume. The operator
// sets them when a RawstorVolume is deleted, and `mds reconstruct` when it creates a map.
import { ANNOTATIONS, LABELS } from "../../meta/index.ts";
import type { MapVolume, RawstorMapSpec } from "../../rawstor/v1alpha1/index.ts";
import { isImmutable } from "../rawstor/volume/immutable-volume.ts";
import { S3_NAMESPACE } from "./s3.ts";
import { parseJournalVolumeName } from "./s3-journal.ts";

/** Gateways name a segment after its store and a random suffix. */
const SEGMENT_NAME = /^(.+)-[0-9a-f]+$/;
const STORE_NAME = /^[a-z]([-a-z0-9]{0,30}[a-z0-9])?$/;

/** Labels and annotations of a RawstorMap. */
export type SegmentMarks = Readonly<
  Record<"labels" | "annotations", Readonly<Record<string, string>>>
>;

/** The marks for the map of `volume`; undefined unless that is a segment or part of a journal. */
export function segmentMarksOf(
  map: Pick<RawstorMapSpec, "features"> & { readonly volume?: Partial<MapVolume> },
): SegmentMarks | undefined {
  const { namespace, name = "" } = map.volume ?? {};
  const store = parseJournalVolumeName(name)?.store ?? SEGMENT_NAME.exec(name)?.[1] ?? "";
  if (namespace !== S3_NAMESPACE || !STORE_NAME.test(store) || !isImmutable(map)) return undefined;
  return { labels: { [LABELS.s3Store]: store }, annotations: { [ANNOTATIONS.s3Segment]: name } };
}
