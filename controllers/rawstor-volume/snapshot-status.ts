// The part of a volume's status that reports its snapshots and a clone's progress.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { MapSource, VolumeSnapshotStatus } from "#api/rawstor/v1alpha1/index.ts";
import { parseSnapshotFailure } from "#api/workload/older-texts.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { present, sizeText } from "#controllers/objects/index.ts";

import { isReassigned, type Observed } from "./plan/plan.ts";
import { ratioOf, type computeStatus, type VolumeFields } from "./status.ts";

type Status = ReturnType<typeof computeStatus>;
type Cause = Pick<ConditionDraft, "reason" | "message">;

/** Adds the snapshots to `status`. A clone is neither Allocated nor Ready until it is filled. */
export function withSnapshotStatus(observed: Observed, status: Status): Status {
  const fields = { ...status.fields, ...snapshotFieldsOf(observed) };
  const source = observed.map?.spec.source;
  const isMade = status.conditions.some(
    (one) => one.type === conditions.ALLOCATED && one.status === "True",
  );
  if (source === undefined || !isMade) return { ...status, fields };
  const cause = fillCauseOf(observed, source);
  const replaced: readonly ConditionDraft[] = [
    { type: conditions.READY, status: "False", ...cause },
    { type: conditions.ALLOCATED, status: "False", ...cause },
    {
      type: cause.reason === REASONS.Lost ? conditions.STALLED : conditions.RECONCILING,
      status: "True",
      ...cause,
    },
  ];
  const others = status.conditions.filter(
    ({ type }) => type !== conditions.RECONCILING && !replaced.some((one) => one.type === type),
  );
  const { totalBytes, filledBytes: doneBytes = 0 } = source;
  const fill =
    totalBytes === undefined
      ? undefined
      : { totalBytes, doneBytes, ratio: ratioOf(doneBytes, totalBytes) };
  return {
    ...status,
    fields: { ...fields, ...present({ fill }) },
    conditions: [...replaced, ...others],
  };
}

function snapshotFieldsOf(observed: Observed): VolumeFields {
  const { volume, map, laterStripes = [] } = observed;
  if (isReassigned(observed)) return {};
  const entries = map?.spec.snapshots ?? [];
  // A volume that is refused for naming the map of another must not show its snapshots.
  if (entries.length === 0 || map?.spec.volume?.uid !== volume.metadata.uid) return {};
  const spaces = [map, ...laterStripes].flatMap((one) => one?.status?.snapshots ?? []);
  const snapshots = entries.map((entry): VolumeSnapshotStatus => {
    const { id, name, state, time, failure, readers, deleteWhenRead } = entry;
    const usedBytes = sumOf(spaces.filter((one) => one.id === id));
    const clones = readers?.length;
    return { id, name, state, usedBytes, ...present({ time, failure, clones, deleteWhenRead }) };
  });
  return { snapshots, snapshotCount: entries.length, snapshotSpace: sizeText(sumOf(snapshots)) };
}

function sumOf(spaces: readonly { readonly usedBytes: number }[]): number {
  return spaces.reduce((sum, { usedBytes }) => sum + usedBytes, 0);
}

function fillCauseOf({ map, source: origin }: Observed, source: MapSource): Cause {
  const { snapshotId, totalBytes, filledBytes = 0 } = source;
  const snapshot = origin && snapshotOf(origin.map.spec, snapshotId);
  const failure = snapshot?.failure === undefined ? "" : `: ${snapshot.failure}`;
  if (snapshot === undefined || snapshot.state === "Deleting" || snapshot.state === "Lost") {
    const message =
      `snapshot ${snapshotId} was lost before it was copied${failure}; ` +
      "delete this volume and create it from another source";
    return { reason: REASONS.Lost, message };
  }
  const reason = REASONS.Progressing;
  if (snapshot.state === "Pending") {
    const message = `waiting for snapshot ${snapshotId} to be taken${failure}`;
    const { isNoRoom } = parseSnapshotFailure(snapshot.failure);
    return { reason: isNoRoom ? REASONS.StorageFull : reason, message };
  }
  const trouble = map?.status?.work?.trouble;
  const progress =
    totalBytes === undefined
      ? `waiting for mds to copy snapshot ${snapshotId}`
      : `copying snapshot ${snapshotId}: ` +
        `${Math.floor((100 * filledBytes) / totalBytes)}% of ${sizeText(totalBytes)}`;
  return { reason, message: trouble === undefined ? progress : `${progress}; ${trouble}` };
}
