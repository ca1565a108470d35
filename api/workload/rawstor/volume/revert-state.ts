// What a revert (volume-revert.ts) means for the other users of a map.
import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";

type Reverts = Pick<RawstorMapSpec, "reverts">;

/** Why a client cannot open a volume during a revert. */
export const REVERTING_MESSAGE = "the volume is being reverted to a snapshot";

/** Whether a revert keeps clients out. */
export function isReverting({ reverts }: Reverts): boolean {
  return reverts?.last !== undefined && reverts.last.state !== "Ended";
}

/** Whether the content may be a mix, of which no snapshot may be taken. */
export function isCopyingBack({ reverts }: Reverts): boolean {
  return reverts?.last?.state === "Copying";
}

/** Whether a revert needs the snapshot, whose deletion must therefore wait. */
export function isNeededByRevert(spec: Reverts, id: string): boolean {
  const { snapshotId, safetyId } = spec.reverts?.last ?? {};
  return isReverting(spec) && (id === snapshotId || id === safetyId);
}

/**
 * Whether a target's record knows of a beginning or an end of copying that the map does not. The
 * map is then outdated, even if failed opens have raised its epoch above the record's.
 */
export function knowsLaterRevert(record: Reverts, map: Reverts): boolean {
  const epochOf = ({ reverts }: Reverts): number =>
    reverts?.last?.endedEpoch ?? reverts?.last?.beganEpoch ?? 0;
  return epochOf(record) > epochOf(map);
}
