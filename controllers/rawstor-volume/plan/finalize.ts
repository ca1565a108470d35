// Decides when a RawstorVolume that is being deleted may be removed. Pure.
import { ANNOTATIONS, REASONS } from "#api/meta/index.ts";
import { effectiveRawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { isClaimVolume, isDataDeleted, isIncomplete } from "#api/workload/rawstor/claim-volume.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import type { Warning } from "#controllers/objects/index.ts";

import type { Place } from "./placement.ts";
import type { Observed, ObservedMap, ObservedVolume, VolumeCall } from "./plan.ts";
import { releasesOf, volumeIdOf } from "./plan.ts";

/** The finalizer's result; mirrors the framework's type Finalization. */
export type VolumeFinalization =
  | { readonly kind: "done" }
  | {
      readonly kind: "waiting";
      readonly reason: string;
      readonly message: string;
      readonly calls?: readonly VolumeCall[];
    };

/**
 * Returns `done` under Retain once the map is disowned, and under Delete once the data is gone from
 * all targets. A deleted map that stays for its snapshots is disowned too, because the snapshots
 * may outlive the namespace.
 */
export function finalize(observed: Observed): VolumeFinalization {
  const { volume, map, laterStripes = [], places } = observed;
  const { uid } = volume.metadata;
  const released = releasesOf(observed);
  if (released.length > 0) {
    const message = "a map that it no longer names is being retained";
    return { kind: "waiting", reason: REASONS.Deleting, message, calls: released };
  }
  if (map?.spec.volume?.uid !== uid) return { kind: "done" };
  const id = volumeIdOf(volume);
  const isKeptForSnapshots = map.isGoing && (map.spec.snapshots?.length ?? 0) > 0;
  // A claim has no PersistentVolume until its volume is complete, so DeleteVolume is never called
  // for an incomplete one.
  const isUnfinished = isClaimVolume(volume.metadata) && isIncomplete(map.spec);
  const isDeleted = isUnfinished || deletesData(volume);
  // The data of a PersistentVolume goes only by DeleteVolume, whatever labels and policy say.
  if (isKeptForSnapshots || !isDeleted || (observed.neededBy !== undefined && !map.isGoing)) {
    const { selector } = volume.spec.policy ?? {};
    const calls: VolumeCall[] = [
      { kind: "change-map", id, change: { kind: "disown", uid, selector } },
    ];
    const until = isKeptForSnapshots ? " until its last snapshot is deleted" : "";
    const message = `its data is kept as RawstorMap ${id}${until}`;
    return { kind: "waiting", reason: REASONS.Deleting, message, calls };
  }
  const attachment = attachmentOf(map.spec);
  if (attachment !== undefined && !map.isGoing) {
    const message = `node ${attachment.node} uses it: end the pods that mount it`;
    return { kind: "waiting", reason: REASONS.InUse, message };
  }
  return {
    kind: "waiting",
    ...releaseProgress([map, ...laterStripes.filter((one) => one !== undefined)], places),
    ...(map.isGoing ? {} : { calls: [{ kind: "delete-map", id, ownerUid: uid }] }),
  };
}

/** The warning that a volume leaves its data although its policy says Delete. */
export function keptDataWarnings({ volume, map, neededBy }: Observed): readonly Warning[] {
  if (neededBy === undefined || map?.isGoing !== false) return [];
  if (isClaimVolume(volume.metadata) || !deletesData(volume)) return [];
  const message =
    `its data is kept as RawstorMap ${volumeIdOf(volume)} in spite of deletionPolicy Delete, ` +
    `because ${neededBy} names it`;
  return [{ type: "Warning", reason: REASONS.DataRetained, message }];
}

/** Whether the data is deleted too. For a claim, only DeleteVolume decides this, not the policy. */
function deletesData({ metadata, spec }: ObservedVolume): boolean {
  if (isClaimVolume(metadata)) return isDataDeleted(metadata);
  return effectiveRawstorVolume(spec).deletionPolicy === "Delete";
}

function releaseProgress(
  maps: readonly ObservedMap[],
  places: readonly Place[],
): { readonly reason: string; readonly message: string } {
  const targets = [...new Set(maps.flatMap(({ spec }) => spec.copies.map(({ target }) => target)))];
  const down = places.filter(
    (one) => targets.includes(one.target) && one.downSinceMs !== undefined,
  );
  if (down.length > 0) {
    return { reason: REASONS.Unreachable, message: down.map(removalAdvice).join("; ") };
  }
  const [trouble] = maps.flatMap(({ status }) => status?.work?.trouble ?? []);
  const message = `its data is being deleted from ${targets.join(", ")}`;
  return {
    reason: REASONS.Deleting,
    message: trouble === undefined ? message : `${message}: ${trouble}`,
  };
}

function removalAdvice({ target, disk = "unknown" }: Place): string {
  return (
    `its copy on OstTarget ${target} is deleted when that target is back; if its disk is lost, ` +
    `run "kubectl annotate osttarget ${target} ${ANNOTATIONS.acceptDataLoss}=${disk}" and ` +
    `"kubectl delete osttarget ${target}"`
  );
}
