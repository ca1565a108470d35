// The features, snapshots and reverts of a volume as targets store them with each epoch, so that a
// lost or outdated map can be corrected.
import type { MapSnapshot, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";

type SnapshotFields = Pick<RawstorMapSpec, "features" | "snapshots" | "reverts">;

/**
 * The features and snapshots of a map or of a target's document. Failures and readers are left
 * out, because a target limits the size of the document.
 */
export function storedSnapshots(from: SnapshotFields | VolumeMapDocument): SnapshotFields {
  // Only a client with the volume's key writes a document, and it writes these fields from here.
  const { features, snapshots, reverts } = from as SnapshotFields;
  const brief = snapshots?.map(({ failure: _, readers: _readers, ...one }): MapSnapshot => one);
  return {
    ...(features === undefined ? {} : { features }),
    ...(brief === undefined ? {} : { snapshots: brief }),
    ...(reverts === undefined ? {} : { reverts }),
  };
}
