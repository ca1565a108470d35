// Features of a volume that an older program would ignore, and damage data by ignoring. A map names
// the features that it uses, a lease names those that its holder has, and a client that lacks one
// cannot open the volume. A map never loses a feature (docs/design/snapshots.md).
import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import type { MapOutcome } from "./map-outcome.ts";

/**
 * The features that the clients and the mds of this release have. Those from "immutable" on are
 * described in immutable-volume.ts.
 */
export const VOLUME_FEATURES = [
  "snapshots",
  "stripes",
  "encryption",
  "rewrapped-key",
  "revert",
  "immutable",
  "sealed",
  "zstd",
  "aes-gcm",
] as const;

/** The name of a feature of this release. */
export type VolumeFeature = (typeof VOLUME_FEATURES)[number];

/** Whether a map or a lease names a feature. */
export function usesFeature(spec: Pick<RawstorMapSpec, "features">, name: VolumeFeature): boolean {
  return spec.features?.includes(name) === true;
}

/** The features that a client needs: those that the map names, and those that its fields imply. */
export function featuresOf({
  features = [],
  stripe,
  encryption,
}: RawstorMapSpec): readonly string[] {
  return [
    ...features,
    ...(stripe === undefined ? [] : ["stripes"]),
    ...(encryption === undefined ? [] : ["encryption"]),
  ];
}

/** The `needed` features that are not `present`. */
export function missingFeatures(
  needed: readonly string[] = [],
  present: readonly string[] = [],
): readonly string[] {
  return needed.filter((name) => !present.includes(name));
}

/** Refuses to open the volume if the client or this release lacks one of the map's features. */
export function refuseOlderClient(
  spec: RawstorMapSpec,
  client: { readonly node: string; readonly features?: readonly string[] },
): MapOutcome | undefined {
  const [ofClient] = missingFeatures(featuresOf(spec), client.features);
  const [ofMds] = missingFeatures(spec.features, VOLUME_FEATURES);
  const name = ofClient ?? ofMds;
  if (name === undefined) return undefined;
  const who = ofClient === undefined ? "mds" : `the client on node ${client.node}`;
  const message = `the volume uses the feature "${name}", which ${who} lacks: upgrade it`;
  return { kind: "refused", reason: "Unsupported", message };
}

/** The map with a feature, also if it had it already. Refused if the lease holder lacks it. */
export function withFeature(
  spec: RawstorMapSpec,
  name: VolumeFeature,
): Exclude<MapOutcome, { kind: "same" }> {
  const { lease, features = [] } = spec;
  if (lease !== undefined && !usesFeature(lease, name)) {
    const who = lease.background === true ? "mds" : "mds and the CSI driver of that node";
    const message =
      `the client on node ${lease.node} that holds the volume lacks the feature "${name}": ` +
      `upgrade ${who}`;
    return { kind: "refused", reason: "Unsupported", message };
  }
  if (usesFeature(spec, name)) return { kind: "changed", spec };
  return { kind: "changed", spec: { ...spec, features: [...features, name] } };
}
