// One attempt to revert an open volume to the snapshot that its map names. It has no state of its
// own, so the next attempt may run on any instance (docs/design/snapshots.md).
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { isCopyingBack } from "#api/workload/rawstor/volume/revert-state.ts";
import type { RevertStep } from "#api/workload/rawstor/volume/volume-revert.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import type { OpenedStripes } from "#workloads/rawstor/stripes/open-stripes.ts";
import { allEnded } from "#workloads/rawstor/volume/layer-link.ts";

/** The dependencies of {@link copyBack}. */
export interface CopyBackParts {
  /** Stores a step in the map of stripe 0. It rejects if the attempt must end. */
  readonly record: (step: RevertStep) => Promise<unknown>;
  readonly nowMs: () => number;
  /** The interval at which progress is recorded. */
  readonly checkpointMs: number;
}

/** The snapshot that a map is copying back. Throws RAWSTOR_NOT_FOUND unless it is Ready. */
export function wantedSnapshotOf(spec: RawstorMapSpec): { snapshotId: string; layer: string } {
  const { snapshotId = "" } = spec.reverts?.last ?? {};
  const { state, layer } = snapshotOf(spec, snapshotId) ?? {};
  if (state === "Ready" && layer !== undefined) return { snapshotId, layer };
  const message = "the snapshot and the safety snapshot are lost: revert to another one";
  throw new RawstorError("RAWSTOR_NOT_FOUND", message);
}

/** Ends the revert, or throws. It does nothing if the map that came with the lease has none. */
export async function copyBack({ stripes }: OpenedStripes, parts: CopyBackParts): Promise<void> {
  const [first] = stripes;
  // The new epoch proves that no other instance ended the revert while the later stripes were
  // opened. Every current copy stores the revert with it, before the first block changes.
  await first.layers.change({ kind: "renew" });
  const { spec } = first;
  if (!isCopyingBack(spec) || spec.lease === undefined) return;
  const { snapshotId, layer } = wantedSnapshotOf(spec);
  const attempt = { holder: spec.lease.holder, snapshotId };
  await allEnded(stripes.map(({ layers }) => layers.prepare()));
  const totalBytes = stripes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let recordedAtMs = -Infinity;
  const reached = async (doneBytes: number): Promise<void> => {
    if (parts.nowMs() - recordedAtMs < parts.checkpointMs) return;
    recordedAtMs = parts.nowMs();
    await parts.record({ ...attempt, kind: "revert-progress", doneBytes, totalBytes });
  };
  let doneBytes = 0;
  for (const stripe of stripes) {
    const before = doneBytes;
    doneBytes += stripe.sizeBytes;
    await stripe.revertTo(layer, (offset) => reached(Math.min(totalBytes, before + offset)));
  }
  await parts.record({ ...attempt, kind: "reverted" });
  // The targets learn of the end with the next epoch, even if a client begins that epoch.
  await first.renew();
}
