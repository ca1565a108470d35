// When the data of a deleted volume leaves the targets. Deleting a RawstorMap only marks it: its
// finalizer keeps it, and its copies are still healed and moved, until every snapshot is deleted.
import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { isNeededByRevert } from "./revert-state.ts";
import { isLaterStripe } from "./volume-stripes.ts";

/** A RawstorMap as the API server returns it. */
interface StoredMap {
  readonly metadata: object;
  readonly spec: Pick<RawstorMapSpec, "snapshots" | "reverts" | "stripe">;
}

/**
 * Whether the volume is deleted and has no snapshot left, so that mds releases its objects. The map
 * of a later stripe is deleted only once that holds for stripe 0, so its own entries do not count.
 * Nor do Deleting ones: removing their layers needs a target that serves, and all may be lost.
 * For that reason a deletion does not wait for a revert either.
 */
export function isReleasing(map: StoredMap): boolean {
  const { snapshots = [] } = map.spec;
  const isEmpty = snapshots.every(
    ({ id, state, deleteWhenRead, readers }) =>
      state === "Deleting" ||
      (deleteWhenRead === true && readers === undefined && isNeededByRevert(map.spec, id)),
  );
  return isDeleted(map) && (isLaterStripe(map.spec) || isEmpty);
}

function isDeleted({ metadata }: StoredMap): boolean {
  return "deletionTimestamp" in metadata && metadata.deletionTimestamp !== undefined;
}
