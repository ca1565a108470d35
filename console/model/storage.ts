// Joins volumes with their maps, which alone know the copies of stripes and retained snapshots.
import type {
  OstTarget,
  RawstorMap,
  RawstorVolume,
  VolumeCopy,
  VolumeSnapshotStatus,
} from "#api/rawstor/v1alpha1/index.ts";
import { effectivePolicy } from "#api/rawstor/v1alpha1/rawstor-volume.funcs.ts";

import { findItem, itemsOf, type Cluster } from "./cluster.ts";

/** A copy of a volume, or of one of its stripes. */
export interface Copy extends VolumeCopy {
  readonly stripe?: number | undefined;
}

/** Returns a function that looks up a volume's copies. */
export function copiesByVolume(cluster: Cluster): (volume: RawstorVolume) => readonly Copy[] {
  const stripes = Map.groupBy(itemsOf(cluster, "RawstorMap"), ({ spec }) => spec.stripe?.volumeId);
  return ({ status }) =>
    status?.copies ??
    (stripes.get(status?.volumeId ?? "") ?? []).flatMap(({ spec }) =>
      spec.copies.map(({ target, state }) => ({ target, state, stripe: spec.stripe?.index })),
    );
}

/**
 * The copies of a volume, counted by state. A striped volume has as many current copies as its
 * worst stripe; each other state counts the most that one stripe has.
 */
export function copyCountsOf(
  copies: readonly { readonly stripe?: number | undefined; readonly state: string }[],
  wanted: number | undefined,
): readonly { readonly state: string; readonly text: string }[] {
  const stripes = [...Map.groupBy(copies, ({ stripe }) => stripe).values()];
  const countsOf = (state: string): readonly number[] =>
    stripes.map((stripe) => stripe.filter((copy) => copy.state === state).length);
  const states = new Set(copies.map(({ state }) => state));
  const others = [...states]
    .filter((state) => state !== "Current")
    .map((state) => ({ state, text: `${Math.max(...countsOf(state))} ${state.toLowerCase()}` }));
  if (copies.length === 0 || states.has("Unknown")) return others;
  const current = Math.min(...countsOf("Current"));
  const total = wanted ?? Math.max(...stripes.map(({ length }) => length));
  const state = current < total ? "Degraded" : "Current";
  return [{ state, text: `${current} of ${total} current` }, ...others];
}

/** The number of copies that the policy asks for. */
export function wantedCopiesOf({ spec }: RawstorVolume): number | undefined {
  const { redundancy } = effectivePolicy(spec.policy);
  return redundancy.kind === "copies" ? redundancy.copies : undefined;
}

/** The space of those disks that report it; undefined if none does. */
export function spaceOf(
  disks: readonly OstTarget[],
): { readonly used: number; readonly total: number } | undefined {
  const known = disks.flatMap(({ status }) => status?.capacity ?? []);
  if (known.length === 0) return undefined;
  return {
    used: known.reduce((sum, { usedBytes }) => sum + usedBytes, 0),
    total: known.reduce((sum, { totalBytes }) => sum + totalBytes, 0),
  };
}

/** A snapshot with its volume, or with the map that a deleted volume has left. */
export interface Snapshot extends Omit<VolumeSnapshotStatus, "usedBytes"> {
  readonly usedBytes?: number;
  readonly of: RawstorVolume | RawstorMap;
}

/** The snapshots of one volume. */
export function snapshotsOf(volume: RawstorVolume): readonly Snapshot[] {
  return (volume.status?.snapshots ?? []).map((snapshot) => ({ ...snapshot, of: volume }));
}

/** The snapshots of retained data, which has no RawstorVolume. */
export function orphanedSnapshotsOf(cluster: Cluster): readonly Snapshot[] {
  return itemsOf(cluster, "RawstorMap")
    .filter(
      ({ spec, metadata }) => spec.volume === undefined || metadata.deletionTimestamp !== undefined,
    )
    .filter(({ spec }) => (spec.stripe?.index ?? 0) === 0)
    .filter(
      ({ spec: { volume } }) =>
        !findItem(cluster, "RawstorVolume", volume?.name ?? "", volume?.namespace),
    )
    .flatMap((map) => (map.spec.snapshots ?? []).map((snapshot) => ({ ...snapshot, of: map })));
}
