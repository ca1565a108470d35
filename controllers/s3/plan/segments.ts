// Segments whose RawstorVolume was lost, such as with its namespace or with etcd. Pure.
//
// The data stays as a retained RawstorMap, which records the segment's name. The store creates the
// RawstorVolume again, because only then can gateways seal and reclaim the segment.
import { LABELS } from "#api/meta/index.ts";
import type { RawstorMapSpec, RawstorVolumeSpec, S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";
import { canonicalQuantity, present } from "#controllers/objects/index.ts";

import type { S3Call, Stored } from "./model.ts";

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
      // Targets do not store the selector, so a reconstructed map has none.
      selector: map.selector ?? spec.policy?.selector,
      compression: usesFeature(map, "zstd") ? ("Zstd" as const) : undefined,
      encryption: usesFeature(map, "aes-gcm") ? encryption : undefined,
    }),
    deletionPolicy: "Retain",
  };
}
