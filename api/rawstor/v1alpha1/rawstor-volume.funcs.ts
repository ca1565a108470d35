// The identity of the kind RawstorVolume, and the defaults of its fields.

import { RAWSTOR_GROUP, type KindId } from "../../meta/index.ts";

import type {
  Checksum,
  ChunkSize,
  Compression,
  FailureDomain,
  Locality,
  StoragePolicy,
} from "./policy.ts";
import type { RawstorVolumeSpec, VolumeDeletionPolicy, VolumeMode } from "./rawstor-volume.ts";

/** Group, version and names of the kind RawstorVolume. */
export const RAWSTOR_VOLUME = {
  group: RAWSTOR_GROUP,
  version: "v1alpha1",
  kind: "RawstorVolume",
  plural: "rawstorvolumes",
  namespaced: true,
} as const satisfies KindId;

/** Default port of an NBD export. */
export const DEFAULT_NBD_PORT = 10809;

/** Redundancy with its defaults filled in. */
export type EffectiveRedundancy =
  | { readonly kind: "copies"; readonly copies: number; readonly minCopies: number }
  | { readonly kind: "erasure"; readonly dataShards: number; readonly parityShards: number };

/** A policy with its defaults filled in. */
export interface EffectivePolicy {
  readonly chunkSize: ChunkSize;
  readonly redundancy: EffectiveRedundancy;
  /** Number of stripes; 0 lets the operator choose. */
  readonly targets: number;
  readonly failureDomain: FailureDomain;
  readonly locality: Locality;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly encrypted: boolean;
}

/** A volume with its defaults filled in. */
export interface EffectiveRawstorVolume {
  readonly mode: VolumeMode;
  readonly policy: EffectivePolicy;
  readonly deletionPolicy: VolumeDeletionPolicy;
}

/** `spec` with its defaults. */
export function effectiveRawstorVolume(spec: RawstorVolumeSpec): EffectiveRawstorVolume {
  return {
    mode: spec.mode ?? "Mutable",
    policy: effectivePolicy(spec.policy),
    deletionPolicy: spec.deletionPolicy ?? "Retain",
  };
}

/** `policy` with its defaults. */
export function effectivePolicy(policy: StoragePolicy | undefined): EffectivePolicy {
  return {
    chunkSize: policy?.chunkSize ?? "Whole",
    redundancy: effectiveRedundancy(policy),
    targets: policy?.distribution?.targets ?? 0,
    failureDomain: policy?.failureDomain ?? "Host",
    locality: policy?.locality ?? "None",
    checksum: policy?.checksum ?? "Xxh3",
    compression: policy?.compression ?? "None",
    encrypted: policy?.encryption !== undefined,
  };
}

/** Every value of chunkSize. */
export const CHUNK_SIZES: readonly ChunkSize[] = [
  "Whole",
  ...(["1Mi", "2Mi", "4Mi", "8Mi", "16Mi", "32Mi", "64Mi", "128Mi", "256Mi", "512Mi"] as const),
  ...(["1Gi", "2Gi", "4Gi", "8Gi", "16Gi", "32Gi", "64Gi", "128Gi", "256Gi", "512Gi"] as const),
  "1Ti",
];

/** Bytes of a chunk; undefined for Whole, one chunk of the volume's size. */
export function chunkSizeBytes(size: ChunkSize): number | undefined {
  if (size === "Whole") return undefined;
  const unit = size.slice(-2);
  const scale = unit === "Ti" ? 2 ** 40 : unit === "Gi" ? 2 ** 30 : 2 ** 20;
  return Number(size.slice(0, -2)) * scale;
}

function effectiveRedundancy(policy: StoragePolicy | undefined): EffectiveRedundancy {
  const redundancy = policy?.redundancy;
  if (redundancy?.dataShards !== undefined && redundancy.parityShards !== undefined) {
    return {
      kind: "erasure",
      dataShards: redundancy.dataShards,
      parityShards: redundancy.parityShards,
    };
  }
  const copies = redundancy?.copies ?? 2;
  return { kind: "copies", copies, minCopies: redundancy?.minCopies ?? (copies <= 2 ? 1 : 2) };
}
