// Deletes volumes whose claim was deleted before it got a PersistentVolume. No DeleteVolume comes
// for them: csi-provisioner stops calling once the source of a restore or clone is gone, and
// forgets a deleted claim when it restarts.
//
// Retained data also has neither claim nor PersistentVolume. So a volume is deleted only with proof
// that no pod has had it: it is incomplete, or its claim was still unbound in the previous sweep.
import { conditions, LABELS } from "#api/meta/index.ts";
import type { RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { isIncomplete } from "#api/workload/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/csi.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import type { Claim, Stored } from "./kube-objects.ts";
import { GROUP, listAll } from "./kube-objects.ts";
import { discardUnbound } from "./removal.ts";
import { readMap } from "./snapshot-entries.ts";

/** csi-provisioner names a volume after the uid of its claim. */
const PROVISIONED_NAME = /^pvc-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** A RawstorVolume that CreateVolume has made for a claim. */
export type ProvisionedVolume = Stored<RawstorVolume>;

/** What one sweep works on. */
export interface VolumeSweep {
  /** Listed before `claims`, so that a claim that is missing has been deleted. */
  readonly volumes: readonly ProvisionedVolume[];
  readonly claims: readonly Claim[];
  /** The result of the previous sweep; empty if that has failed. */
  readonly unbound: readonly ProvisionedVolume[];
}

/** Leaves out the volumes that have adopted existing data. Rejects with GrpcFailure. */
export async function listProvisioned(kube: KubeClient): Promise<readonly ProvisionedVolume[]> {
  const selector = `${LABELS.managedBy}=${CSI_DRIVER_NAME}`;
  const all = await listAll<ProvisionedVolume>(kube, `${GROUP}/rawstorvolumes`, selector);
  return all.filter(
    ({ metadata, spec }) => PROVISIONED_NAME.test(metadata.name) && spec.volumeId === undefined,
  );
}

/** One sweep. Resolves with the volumes whose claims are unbound. Rejects with GrpcFailure. */
export async function removeAbandonedVolumes(
  kube: KubeClient,
  { volumes, claims, unbound }: VolumeSweep,
): Promise<readonly ProvisionedVolume[]> {
  const claimsByVolume = new Map(claims.map((claim) => [`pvc-${claim.metadata.uid}`, claim]));
  const hasNoClaim = ({ metadata }: ProvisionedVolume) => !claimsByVolume.has(metadata.name);
  for (const volume of unbound.filter(hasNoClaim)) await discardUnbound(kube, volume);
  for (const volume of volumes.filter(hasNoClaim)) {
    if (await wasNeverComplete(kube, volume)) await discardUnbound(kube, volume);
  }
  return volumes.filter(({ metadata }) => {
    const claim = claimsByVolume.get(metadata.name);
    return claim !== undefined && claim.spec.volumeName === undefined;
  });
}

async function wasNeverComplete(
  kube: KubeClient,
  { metadata, status }: ProvisionedVolume,
): Promise<boolean> {
  const allocated = status?.conditions?.find(({ type }) => type === conditions.ALLOCATED);
  if (allocated?.status === "True" || metadata.deletionTimestamp !== undefined) return false;
  const map = await readMap(kube, metadata.uid);
  // A size without a map means that the map was lost, and the targets may still have the data.
  return map === undefined ? status?.sizeBytes === undefined : isIncomplete(map.spec);
}
