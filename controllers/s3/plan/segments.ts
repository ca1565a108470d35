// Segments whose RawstorVolume was deleted, such as with its namespace. Pure.
//
// The data stays as a retained RawstorMap, which records the segment's name. The store creates the
// RawstorVolume again, because only then can gateways seal and reclaim the segment.
import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { RawstorMapSpec, RawstorVolumeSpec, S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { isImmutable } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";
import { canonicalQuantity, present } from "#controllers/objects/index.ts";

import type { S3Call, Stored } from "./model.ts";

/** Gateways name a segment after its store and a random suffix. */
const SEGMENT_NAME = /^([a-z][-a-z0-9]{0,31})-[0-9a-f]+$/;
const ADOPTIONS_PER_PASS = 50;
const KIB = 1024;
/**
 * The placeholder for a store that no longer names the Secret. Only gateways read the passphrase.
 */
const UNKNOWN_ENCRYPTION = { secretRef: { name: "passphrase" } };

/** A segment that exists only as a map. */
export interface RetainedSegment {
  readonly name: string;
  readonly volumeId: string;
  readonly map: RawstorMapSpec;
}

/** The marks for a map that loses its RawstorVolume; undefined unless that is a segment. */
export function segmentMarksOf(
  map: RawstorMapSpec,
): Readonly<Record<"labels" | "annotations", Readonly<Record<string, string>>>> | undefined {
  const { namespace, name = "" } = map.volume ?? {};
  const store = SEGMENT_NAME.exec(name)?.[1];
  if (namespace !== S3_NAMESPACE || store === undefined || !isImmutable(map)) return undefined;
  return { labels: { [LABELS.s3Store]: store }, annotations: { [ANNOTATIONS.s3Segment]: name } };
}

/** Creates the next of the missing RawstorVolumes. */
export function adoptionCalls(
  store: Stored<S3Store>,
  retained: readonly RetainedSegment[],
): readonly S3Call[] {
  const labels = { [LABELS.s3Store]: store.metadata.name };
  return retained.slice(0, ADOPTIONS_PER_PASS).map((segment) => {
    const metadata = { name: segment.name, namespace: S3_NAMESPACE, labels };
    const spec = specOf(store, segment);
    const volume = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume", metadata, spec };
    return { kind: "adopt-segment", volume };
  });
}

/** The policy is the map's, because that of the store may have changed since. */
function specOf({ spec }: S3Store, { volumeId, map }: RetainedSegment): RawstorVolumeSpec {
  const { copies, minCopies, failureDomain } = map.policy;
  const encryption = spec.policy?.encryption ?? UNKNOWN_ENCRYPTION;
  return {
    size: canonicalQuantity(`${map.sizeBytes / KIB}Ki`),
    mode: "Immutable",
    volumeId,
    policy: present({
      redundancy: { copies, minCopies },
      failureDomain,
      selector: map.selector,
      compression: usesFeature(map, "zstd") ? ("Zstd" as const) : undefined,
      encryption: usesFeature(map, "aes-gcm") ? encryption : undefined,
    }),
    deletionPolicy: "Retain",
  };
}
