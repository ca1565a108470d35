// The special rules for a volume of mode Immutable: the fields that it cannot have, the features of
// its map, and its targets. Pure.
import { REASONS } from "#api/meta/index.ts";
import type { MapPolicy, RawstorMapSpec, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { effectiveRawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import {
  CREATION_FEATURES,
  creationFeaturesOf,
  immutablePolicyProblem,
} from "#api/workload/rawstor/volume/immutable-volume.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";
import type { Problem } from "#controllers/objects/index.ts";

import { domainOf, NOT_READY, obstacle, type Place, type Placing } from "./placement.ts";

/** For each feature: its spec field, and how messages describe a map with it and one without it. */
const FIELDS = {
  immutable: ["spec.mode", "mode Immutable", "mode Mutable"],
  zstd: ["spec.policy.compression", "compression Zstd", "no compression"],
  "aes-gcm": ["spec.policy.encryption", "encryption", "no encryption"],
} as const;

/** Why the mode of the spec cannot be served, with this map if there is one. */
export function modeProblem(
  { spec }: RawstorVolume,
  map: RawstorMapSpec | undefined,
): Problem | undefined {
  const effective = effectiveRawstorVolume(spec);
  const unserved = effective.mode === "Immutable" ? unservedField(spec) : undefined;
  if (unserved !== undefined || map === undefined) return unserved;
  const wanted = creationFeaturesOf(effective);
  const name = CREATION_FEATURES.find((one) => wanted.includes(one) !== usesFeature(map, one));
  if (name === undefined) return undefined;
  const [path, withIt, withoutIt] = FIELDS[name];
  const has = usesFeature(map, name) ? withIt : withoutIt;
  const message = `its RawstorMap has ${has}: create the RawstorVolume again with that`;
  return { reason: REASONS.Invalid, path, message };
}

function unservedField(spec: RawstorVolume["spec"]): Problem | undefined {
  const reason = REASONS.Unsupported;
  const inPolicy = immutablePolicyProblem(spec.policy);
  if (inPolicy !== undefined) {
    return { reason, path: `spec.policy.${inPolicy.path}`, message: inPolicy.message };
  }
  const given = { source: spec.source, "export.nbd": spec.export?.nbd, qos: spec.qos };
  const [field] = Object.entries(given).find(([, value]) => value !== undefined) ?? [];
  if (field === undefined) return undefined;
  const message = "a volume of mode Immutable is no block device: remove this field";
  return { reason, path: `spec.${field}`, message };
}

/**
 * Excludes overcommitted targets. An immutable volume is always filled completely, so it would use
 * the space that such a target expects its volumes to leave unused.
 */
export function withoutOvercommitted(places: readonly Place[]): readonly Place[] {
  return places.map((one) =>
    one.isOvercommitted === true ? { closed: "is overcommitted", ...one } : one,
  );
}

/**
 * The copies that a new immutable volume starts with: fewer than all, down to `minCopies`, while
 * failure domains are missing. A domain that only lacks room counts, so that a full cluster refuses
 * the volume instead of storing it with less redundancy.
 */
export function startingCopies(
  policy: MapPolicy,
  selector: Placing["selector"],
  places: readonly Place[],
): number {
  return Math.max(policy.minCopies, Math.min(policy.copies, openDomains(policy, selector, places)));
}

/**
 * Whether the domains for `minCopies` are missing only because targets are not ready. Neither a
 * smaller size nor deleting data would then get the volume placed.
 */
export function waitsForTargets(
  policy: MapPolicy,
  selector: Placing["selector"],
  places: readonly Place[],
): boolean {
  const allReady = places.flatMap(({ closed, ...one }) => {
    const mayOpen = (closed ?? NOT_READY) === NOT_READY && one.isOvercommitted !== true;
    return mayOpen ? [{ ...one, address: one.address ?? "" }] : [];
  });
  const suffice = (some: readonly Place[]): boolean =>
    openDomains(policy, selector, some) >= policy.minCopies;
  return !suffice(places) && suffice(allReady);
}

function openDomains(
  { copies, failureDomain }: MapPolicy,
  selector: Placing["selector"],
  places: readonly Place[],
): number {
  const anySize = { volumeId: "", sizeBytes: 0, count: copies, failureDomain, selector, taken: [] };
  const open = places.filter((one) => obstacle(anySize, one) === undefined);
  return new Set(open.map((one) => domainOf(one, failureDomain))).size;
}
