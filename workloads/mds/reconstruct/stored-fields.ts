// Parses the fields of a target's volume record beyond size and copies: the stripe, the wrapped
// key, the snapshots, the reverts and the source of an incomplete clone. Pure.
import { isRecord } from "#api/base/index.ts";
import type { MapSnapshot, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { VolumeMapDocument, VolumeRecord } from "#workloads/core/rawstor/ost/index.ts";
import { storedEncryption, withStoredKey } from "#workloads/rawstor/volume/stored-key.ts";
import { storedSnapshots } from "#workloads/rawstor/volume/stored-snapshots.ts";

/** The fields of a map that {@link storedFieldsOf} recovers. */
export type StoredFields = Pick<
  RawstorMapSpec,
  "stripe" | "encryption" | "features" | "snapshots" | "source" | "reverts"
>;

/** `newest` is the newest epoch's document, and `current` the records of its current copies. */
export function storedFieldsOf(
  newest: VolumeMapDocument,
  current: readonly VolumeRecord[],
): StoredFields {
  const stripe = stripeOf(newest);
  const source = sourceOf(newest);
  const documents = current.map(({ map }) => map);
  const encryption = withStoredKey(storedEncryption(newest), documents);
  const { features, snapshots, reverts } = storedSnapshots(newest);
  return {
    ...(stripe === undefined ? {} : { stripe }),
    ...(source === undefined ? {} : { source }),
    ...(reverts === undefined ? {} : { reverts }),
    ...(encryption === undefined ? {} : { encryption }),
    ...(features === undefined ? {} : { features }),
    ...(snapshots === undefined
      ? {}
      : { snapshots: snapshots.map((one) => checked(one, current)) }),
  };
}

function stripeOf({ stripe }: VolumeMapDocument): StoredFields["stripe"] {
  const { volumeId, index, count, chunkBytes } = isRecord(stripe) ? stripe : {};
  if (typeof volumeId !== "string" || typeof index !== "number") return undefined;
  if (typeof count !== "number" || typeof chunkBytes !== "number") return undefined;
  return { volumeId, index, count, chunkBytes };
}

/** The recorded progress is dropped, because it may have depended on an abandoned copy. */
function sourceOf({ source }: VolumeMapDocument): StoredFields["source"] {
  const { volumeId, snapshotId } = isRecord(source) ? source : {};
  if (typeof volumeId !== "string" || typeof snapshotId !== "string") return undefined;
  return { volumeId, snapshotId };
}

/**
 * Deleting a snapshot does not begin a new epoch, so only the layers show whether a Ready snapshot
 * still exists.
 */
function checked(snapshot: MapSnapshot, current: readonly VolumeRecord[]): MapSnapshot {
  if (snapshot.state !== "Ready") return snapshot;
  const states = current
    .flatMap(({ objects }) => objects.flatMap(({ layers = [] }) => layers))
    .filter(({ name }) => name === snapshot.layer)
    .map(({ state }) => state);
  if (states.includes("deleting")) return { ...snapshot, state: "Deleting" };
  if (states.includes("complete")) return snapshot;
  return { ...snapshot, state: "Lost", failure: "no current copy had it at the reconstruction" };
}
