// Checks chunkSize and distribution.targets, also against the map of a volume that exists. Pure.
import { REASONS } from "#api/meta/index.ts";
import type { RawstorMapSpec, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { chunkSizeBytes, effectivePolicy } from "#api/rawstor/v1alpha1/index.ts";
import { STRIPES_MAX } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { sizeText, type Problem } from "#controllers/objects/index.ts";

/** Why the layout of the spec cannot be served. An adopted volume keeps the layout that it has. */
export function layoutProblem(
  { spec }: RawstorVolume,
  map: RawstorMapSpec | undefined,
): Problem | undefined {
  const { chunkSize, targets } = effectivePolicy(spec.policy);
  const reason = REASONS.Invalid;
  const path = "spec.policy.distribution.targets";
  if (targets > STRIPES_MAX) {
    return { reason, path, message: `a volume has at most ${STRIPES_MAX} stripes, not ${targets}` };
  }
  if (targets > 1 && chunkSize === "Whole") {
    const message = "a whole copy is on one target: create the volume with a policy.chunkSize";
    return { reason, path, message };
  }
  const stripe = map?.stripe;
  if (stripe === undefined) return undefined;
  if (stripe.index > 0) {
    const message = `it is stripe ${stripe.index} of another volume: adopt ${stripe.volumeId}`;
    return { reason, path: "spec.volumeId", message };
  }
  if (spec.policy?.chunkSize === undefined || chunkSizeBytes(chunkSize) === stripe.chunkBytes) {
    return undefined;
  }
  const message = `the volume has chunks of ${sizeText(stripe.chunkBytes)}: adopt it with those`;
  return { reason, path: "spec.policy.chunkSize", message };
}
