// A paused RawstorMap is left alone by mds, the operator and the CSI controller, because it may
// come from a backup of etcd and be older than the targets (docs/runbooks/lost-maps.md). The pause
// is an annotation of the map, so the compare-and-swap of every change also checks it.
import { ANNOTATIONS } from "../../../meta/index.ts";

/** A RawstorMap as the API server returns it. */
interface AnnotatedMap {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
}

/** Whether the map is paused. Any value but "false" counts, so that a misspelled one is safe. */
export function isPaused({ metadata }: AnnotatedMap): boolean {
  return (metadata.annotations?.[ANNOTATIONS.paused] ?? "false") !== "false";
}

/** The message that explains what a pause blocks, and how to end it. */
export const PAUSED_MESSAGE =
  "its RawstorMap is paused, so it is not opened, repaired, changed or deleted: run " +
  `"mds reconstruct --write", then remove the annotation ${ANNOTATIONS.paused} from the map`;
