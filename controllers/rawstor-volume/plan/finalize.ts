// When a RawstorVolume that is being deleted may go. Pure.
import { REASONS } from "#api/meta/index.ts";
import { effectiveRawstorVolume } from "#api/rawstor/v1alpha1/index.ts";

import type { Observed, VolumeCall } from "./plan.ts";
import { volumeIdOf } from "./plan.ts";

/** What the framework is told; see its type Finalization. */
export type VolumeFinalization =
  | { readonly kind: "done" }
  | {
      readonly kind: "waiting";
      readonly reason: string;
      readonly message: string;
      readonly calls?: readonly VolumeCall[];
    };

/** With Retain once the map stands alone; with Delete once the data is gone from all targets. */
export function finalize({ volume, map }: Observed): VolumeFinalization {
  const { uid } = volume.metadata;
  if (map?.spec.volume?.uid !== uid) return { kind: "done" };
  const id = volumeIdOf(volume);
  if (effectiveRawstorVolume(volume.spec).deletionPolicy === "Retain") {
    const { selector } = volume.spec.policy ?? {};
    const calls: VolumeCall[] = [
      { kind: "change-map", id, change: { kind: "disown", uid, selector } },
    ];
    const message = `its data is kept as RawstorMap ${id}`;
    return { kind: "waiting", reason: REASONS.Deleting, message, calls };
  }
  const { lease } = map.spec;
  if (lease !== undefined && lease.background !== true && !map.isGoing) {
    const message = `node ${lease.node} uses it: end the pods that mount it`;
    return { kind: "waiting", reason: REASONS.InUse, message };
  }
  const targets = map.spec.copies.map(({ target }) => target).join(", ");
  const trouble = map.status?.work?.trouble;
  const message = `its data is being deleted from ${targets}`;
  return {
    kind: "waiting",
    reason: REASONS.Deleting,
    message: trouble === undefined ? message : `${message}: ${trouble}`,
    ...(map.isGoing ? {} : { calls: [{ kind: "delete-map", id }] }),
  };
}
