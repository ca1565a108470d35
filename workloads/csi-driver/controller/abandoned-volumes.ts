// Deletes volumes whose claim was deleted before it got a PersistentVolume. No DeleteVolume comes
// for them: csi-provisioner stops calling once the source of a restore or clone is gone, and
// forgets a deleted claim when it restarts.
//
// Retained data also has neither claim nor PersistentVolume. So a volume is deleted only with proof
// that no pod has had it: it is incomplete, or its map still has an epoch at which its claim was
// unbound. Every mount raises the epoch.
import { conditions, LABELS } from "#api/meta/index.ts";
import type { RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { isIncomplete } from "#api/workload/rawstor/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { attemptAll } from "./attempt-all.ts";
import { GROUP, listAll, listClaims, type Claim, type Stored } from "./kube-objects.ts";
import { discardUnbound } from "./removal.ts";
import { readMap } from "./snapshot-entries.ts";

/** csi-provisioner names a volume after the uid of its claim. */
const PROVISIONED_NAME = /^pvc-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** A RawstorVolume that CreateVolume has made for a claim. */
export type ProvisionedVolume = Stored<RawstorVolume>;

/** A volume whose claim was still unbound after its map had reached `epoch`. */
export interface UnboundVolume {
  readonly volume: ProvisionedVolume;
  readonly epoch: number;
}

/** The inputs of one sweep. */
export interface VolumeSweep {
  /** The volumes are listed before `claims`, so a claim that is missing there has been deleted. */
  readonly volumes: readonly ProvisionedVolume[];
  readonly claims: readonly Claim[];
  /** The unbound volumes that the previous sweep saw; empty if it failed. */
  readonly unbound: readonly UnboundVolume[];
}

/**
 * Lists the volumes that CreateVolume has made, except those that have adopted existing data.
 * Rejects with GrpcFailure.
 */
export async function listProvisioned(kube: KubeClient): Promise<readonly ProvisionedVolume[]> {
  const selector = `${LABELS.managedBy}=${CSI_DRIVER_NAME}`;
  const all = await listAll<ProvisionedVolume>(kube, `${GROUP}/rawstorvolumes`, selector);
  return all.filter(
    ({ metadata, spec }) => PROVISIONED_NAME.test(metadata.name) && spec.volumeId === undefined,
  );
}

/** The volumes whose claims are unbound, for the next sweep. Rejects with GrpcFailure. */
export async function observeUnbound(
  kube: KubeClient,
  { volumes, claims }: VolumeSweep,
): Promise<readonly UnboundVolume[]> {
  const before = unboundNamesOf(claims);
  const found: UnboundVolume[] = [];
  for (const volume of volumes.filter(({ metadata }) => before.has(metadata.name))) {
    const map = await readMap(kube, volume.metadata.uid);
    found.push({ volume, epoch: map?.spec.epoch ?? 0 });
  }
  if (found.length === 0) return [];
  // A claim may have been bound and mounted before its map was read.
  const after = unboundNamesOf(await listClaims(kube));
  return found.filter(({ volume }) => after.has(volume.metadata.name));
}

/** Removes abandoned volumes in one sweep. Rejects with GrpcFailure. */
export async function removeAbandonedVolumes(
  kube: KubeClient,
  { volumes, claims, unbound }: VolumeSweep,
): Promise<void> {
  const claimed = new Set(claims.map(volumeNameOf));
  const hasNoClaim = ({ metadata }: ProvisionedVolume) => !claimed.has(metadata.name);
  const ofUnbound = unbound
    .filter(({ volume }) => hasNoClaim(volume))
    .map((one) => () => discardUnbound(kube, one.volume, one.epoch));
  const ofIncomplete = volumes.filter(hasNoClaim).map((volume) => async () => {
    if (await wasNeverComplete(kube, volume)) await discardUnbound(kube, volume, 0);
  });
  await attemptAll([...ofUnbound, ...ofIncomplete]);
}

function volumeNameOf({ metadata }: Claim): string {
  return `pvc-${metadata.uid}`;
}

function unboundNamesOf(claims: readonly Claim[]): ReadonlySet<string> {
  return new Set(claims.filter(({ spec }) => spec.volumeName === undefined).map(volumeNameOf));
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
