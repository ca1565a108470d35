// Volumes of mode Immutable: one client appends to such a volume, and then it is sealed for good
// (docs/design/s3.md). The mode and the seal are features of the map, so an older
// program cannot open the volume, the targets store both, and no correction of the map loses them.
import type {
  EffectiveRawstorVolume,
  RawstorMapSpec,
  StoragePolicy,
} from "../../../rawstor/v1alpha1/index.ts";
import { effectivePolicy } from "../../../rawstor/v1alpha1/index.ts";
import type { MapOutcome } from "./map-outcome.ts";
import { usesFeature, type VolumeFeature } from "./volume-features.ts";

/**
 * Ends the writer's lease, and no client gets another one. Any party may request it. Idempotent.
 */
export interface SealChange {
  readonly kind: "seal";
}

/** The features that an immutable volume can get only at its creation. */
export const CREATION_FEATURES = ["immutable", "zstd", "aes-gcm"] as const;

/** Whether the map is that of an immutable volume. */
export function isImmutable(spec: Pick<RawstorMapSpec, "features">): boolean {
  return usesFeature(spec, "immutable");
}

/** Whether mds grants only repair leases. */
export function isSealed(spec: Pick<RawstorMapSpec, "features">): boolean {
  return usesFeature(spec, "sealed");
}

/** The features of the new map of a volume; none for a mutable one. */
export function creationFeaturesOf({
  mode,
  policy,
}: Pick<EffectiveRawstorVolume, "mode" | "policy">): readonly VolumeFeature[] {
  if (mode !== "Immutable") return [];
  const isUsed = {
    immutable: true,
    zstd: policy.compression === "Zstd",
    "aes-gcm": policy.encrypted,
  };
  return CREATION_FEATURES.filter((name) => isUsed[name]);
}

/** The first field that an immutable volume cannot have, by its path below the policy. */
export function immutablePolicyProblem(
  given: StoragePolicy | undefined,
): { readonly path: string; readonly message: string } | undefined {
  const { chunkSize, targets, locality, compression, checksum, redundancy } =
    effectivePolicy(given);
  const whole = "with mode Immutable each copy is whole: remove this field";
  const rules: readonly (readonly [boolean, string, string])[] = [
    [chunkSize === "Whole", "chunkSize", whole],
    [targets <= 1, "distribution.targets", whole],
    [locality === "None", "locality", "mode Immutable has no node: remove this field"],
    [compression !== "Lz4", "compression", "this value is not supported; supported: None, Zstd"],
    [checksum === "Xxh3", "checksum", "this value is not supported; supported: Xxh3"],
    [redundancy.kind === "copies", "redundancy.dataShards", "not supported yet: set copies"],
  ];
  const broken = rules.find(([isMet]) => !isMet);
  return broken && { path: broken[1], message: broken[2] };
}

/** Refuses a lease to write, unless it is the first one of a client that does not attach. */
export function refuseWriter(
  spec: RawstorMapSpec,
  client: { readonly isBackground?: boolean; readonly attach?: unknown },
): MapOutcome | undefined {
  if (!isImmutable(spec) || client.isBackground === true) return undefined;
  if (client.attach !== undefined) {
    const message = "the volume has mode Immutable and is no block device: use mode Mutable";
    return { kind: "refused", reason: "Unsupported", message };
  }
  if (isSealed(spec)) return { kind: "refused", reason: "Fenced", message: "the volume is sealed" };
  if (!hasWriter(spec)) return undefined;
  return { kind: "refused", reason: "InUse", message: "an immutable volume has only one writer" };
}

/** Applies {@link SealChange} to a map. The targets fence the writer at the next takeover. */
export function seal(spec: RawstorMapSpec): MapOutcome {
  if (!isImmutable(spec)) {
    return { kind: "refused", reason: "Unsupported", message: "the volume has mode Mutable" };
  }
  if (isSealed(spec) && !hasWriter(spec)) return { kind: "same" };
  const { lease: _, ...free } = spec;
  return { kind: "changed", spec: withSeal(hasWriter(spec) ? free : spec) };
}

/**
 * Seals an immutable volume with any change that ends its writer's lease. A second writer would not
 * know where the chunks end, and would overwrite them.
 */
export function sealedAfterWriter(before: RawstorMapSpec, outcome: MapOutcome): MapOutcome {
  if (outcome.kind !== "changed" || !isImmutable(before)) return outcome;
  const hasLeft = hasWriter(before) && !hasWriter(outcome.spec);
  return hasLeft ? { kind: "changed", spec: withSeal(outcome.spec) } : outcome;
}

function hasWriter({ lease }: RawstorMapSpec): boolean {
  return lease !== undefined && lease.background !== true;
}

function withSeal(spec: RawstorMapSpec): RawstorMapSpec {
  return isSealed(spec) ? spec : { ...spec, features: [...(spec.features ?? []), "sealed"] };
}
