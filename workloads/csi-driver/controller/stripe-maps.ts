// Reads the maps of all stripes of a volume.
import type { RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { stripeIdsOf, volumeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { mapPath, orMissing, type Stored } from "./kube-objects.ts";

/**
 * Reads the specs of the existing stripes, in order. For a volume without stripes, returns only the
 * spec of `map`.
 */
export async function readStripes(
  kube: KubeClient,
  map: Stored<RawstorMap>,
): Promise<readonly RawstorMapSpec[]> {
  const later = await Promise.all(
    stripeIdsOf(map.metadata.name, map.spec)
      .slice(1)
      .map((id) => orMissing(kube({ method: "GET", path: mapPath(id) }))),
  );
  return [map.spec, ...later.flatMap((one) => (one as RawstorMap | undefined)?.spec ?? [])];
}

/** The size of the volume whose only map, or whose stripe 0, is `map`. */
export async function readVolumeBytes(kube: KubeClient, map: Stored<RawstorMap>): Promise<number> {
  const sizes: number[] = [];
  for (const { stripe, sizeBytes } of await readStripes(kube, map)) {
    sizes[stripe?.index ?? 0] = sizeBytes;
  }
  return volumeBytesOf(map.spec.stripe, sizes);
}
