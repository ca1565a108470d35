// Reads the maps of all stripes of a volume.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { stripeIdsOf, volumeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { mapPath, orMissing, type Stored } from "./kube-objects.ts";

/** Reads the maps of the existing stripes, in order. Without stripes, that is only `map`. */
export async function readStripeMaps(
  kube: KubeClient,
  map: Stored<RawstorMap>,
): Promise<readonly RawstorMap[]> {
  const later = await Promise.all(
    stripeIdsOf(map.metadata.name, map.spec)
      .slice(1)
      .map((id) => orMissing(kube({ method: "GET", path: mapPath(id) }))),
  );
  return [map, ...later.flatMap((one) => (one as RawstorMap | undefined) ?? [])];
}

/** The size of the volume whose only map, or whose stripe 0, is `map`. */
export async function readVolumeBytes(kube: KubeClient, map: Stored<RawstorMap>): Promise<number> {
  const sizes: number[] = [];
  for (const { spec } of await readStripeMaps(kube, map)) {
    sizes[spec.stripe?.index ?? 0] = spec.sizeBytes;
  }
  return volumeBytesOf(map.spec.stripe, sizes);
}
