// Lets the next commit correct the disk of a target that has never served it. Pure.
//
// Volumes and claims cannot be edited, so each names the disk that it was made for. If the spec
// names another, they are deleted and made again. Once they have served a disk or a claim is bound,
// the edit is refused instead. The API server refuses it earlier, but only from the status, which
// lags.
import { REASONS } from "#api/meta/index.ts";
import type { OstTargetSpec } from "#api/rawstor/v1alpha1/index.ts";
import { canonicalQuantity } from "#controllers/objects/index.ts";

/** The children that were made for a disk. */
export interface Built {
  /** The disks that the claim and the volume name, in the form of {@link diskOf}. */
  readonly disks: readonly string[];
  /** True if the claim or the volume is being deleted, or a pod has outlived them. */
  readonly isGoing: boolean;
  /** The claim, if it asks a StorageClass for its volume. */
  readonly classClaim?: ClassClaim;
}

/** The claim of a `volumeClaimTemplate`. */
export interface ClassClaim {
  readonly namespace: string;
  readonly name: string;
  readonly resourceVersion: string;
  readonly isBound: boolean;
  readonly className: string | undefined;
  readonly size: string;
}

/** The disk that a spec names. A claim may be used from any node. */
export function diskOf({ nodeName, path, device, volumeClaimTemplate }: OstTargetSpec): string {
  const local = path ?? device;
  if (local !== undefined) return `${local} on ${nodeName}`;
  return `a claim of StorageClass ${volumeClaimTemplate?.storageClassName ?? "(default)"}`;
}

/** The disk that the children were made for, if it cannot serve this spec. */
export function formerDiskOf(spec: OstTargetSpec, built: Built | undefined): string | undefined {
  const { classClaim, disks = [] } = built ?? {};
  const template = spec.volumeClaimTemplate;
  const former = disks.find((disk) => disk !== diskOf(spec));
  if (classClaim === undefined || template === undefined) return former;
  const { isBound, className } = classClaim;
  return isBound && (template.storageClassName ?? className) === className ? undefined : former;
}

/** Whether the children were made for another place than the one where the disk was last served. */
export function isAstray(built: Built | undefined, recordedDisk: string | undefined): boolean {
  const { disks = [] } = built ?? {};
  return recordedDisk !== undefined && disks.length > 0 && !disks.includes(recordedDisk);
}

/** Whether children that have never served a disk must be deleted and made again. */
export function needsRebuilding(spec: OstTargetSpec, built: Built | undefined): boolean {
  if (built === undefined || built.classClaim?.isBound === true) return false;
  // Kubernetes lets only a bound claim change its size.
  const [made, wanted] = [built.classClaim?.size, spec.volumeClaimTemplate?.size];
  const isResized =
    made !== undefined &&
    wanted !== undefined &&
    canonicalQuantity(made) !== canonicalQuantity(wanted);
  return built.isGoing || isResized || formerDiskOf(spec, built) !== undefined;
}

/** The refusal of another disk than `former`. */
export function diskRefusal(former: string): { readonly reason: string; readonly message: string } {
  const message = `its disk is ${former}: name that again, or drain this target and make another`;
  return { reason: REASONS.Invalid, message };
}
