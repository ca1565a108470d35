// The kinds that the controller reads, and the indexes that keep a pass or an event from listing
// all maps or all volumes.
import { ANNOTATIONS, conditions, REASONS } from "#api/meta/index.ts";
import type { OstTarget, RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { isLaterStripe } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { Index, Kind, Live, Reader } from "#controllers/runtime/index.ts";
import { defineKind, index } from "#controllers/runtime/index.ts";

import { VOLUMES_BY_MAP } from "./persistent-volumes.ts";
import { volumeIdOf } from "./plan/plan.ts";

/** The controller's own kind. */
export const VOLUME: Kind<RawstorVolume> = defineKind<RawstorVolume>(RAWSTOR_VOLUME);
/** The kind RawstorMap. */
export const MAP: Kind<RawstorMap> = defineKind<RawstorMap>(RAWSTOR_MAP);
/** The kind OstTarget. */
export const TARGET: Kind<OstTarget> = defineKind<OstTarget>(OST_TARGET);

/** The index of maps by the targets of their copies. */
export const MAPS_BY_TARGET: Index<RawstorMap> = {
  kind: MAP,
  name: "target",
  values: ({ spec }) => spec.copies.map(({ target }) => target),
};

/** Maps by the node that they are attached to. */
export const MAPS_BY_NODE: Index<RawstorMap> = {
  kind: MAP,
  name: "attached-node",
  values: ({ spec }) => {
    const node = attachmentOf(spec)?.node;
    return node === undefined ? [] : [node];
  },
};

/**
 * Maps by NAMESPACE/NAME of their RawstorVolume, and of its former ones. Those of a retained map
 * count in the namespace that may adopt it. Of a striped volume, only stripe 0 is listed.
 */
export const MAPS_BY_OWNER: Index<RawstorMap> = {
  kind: MAP,
  name: "owner",
  values: ({ metadata: { annotations = {} }, spec }) => {
    const namespace = spec.volume?.namespace ?? annotations[ANNOTATIONS.adoptableBy];
    if (namespace === undefined || isLaterStripe(spec)) return [];
    const names = [spec.volume?.name, ...(annotations[ANNOTATIONS.formerName]?.split(",") ?? [])];
    return [...new Set(names)].flatMap((name) =>
      name === undefined ? [] : `${namespace}/${name}`,
    );
  },
};

/** Volumes by the id of the map that they own or would adopt. */
export const VOLUMES_BY_ID: Index<RawstorVolume> = {
  kind: VOLUME,
  name: "volume-id",
  values: (volume) => [volumeIdOf(volume)],
};

/**
 * Indexes volumes by the shortage in their status: `copies` if they have too few, and `place` if
 * they are not allocated or a copy cannot leave its target.
 */
export const VOLUMES_BY_LACK: Index<RawstorVolume> = {
  kind: VOLUME,
  name: "lack",
  values: ({ status }) => {
    const all = status?.conditions ?? [];
    const is = (type: string, value: string): boolean =>
      all.some((one) => one.type === type && one.status === value);
    const lacksPlace =
      !is(conditions.ALLOCATED, "True") ||
      all.some(({ reason }) => reason === REASONS.Unschedulable);
    return [
      ...(is(conditions.REDUNDANT, "False") ? ["copies"] : []),
      ...(lacksPlace ? ["place"] : []),
    ];
  },
};

/** Maps by the ids of their snapshots. Of a striped volume, only stripe 0 is listed. */
export const MAPS_BY_SNAPSHOT: Index<RawstorMap> = {
  kind: MAP,
  name: "snapshot",
  values: ({ spec }) => (isLaterStripe(spec) ? [] : (spec.snapshots ?? []).map(({ id }) => id)),
};

/** Incomplete clones, by the id of their snapshot or NAMESPACE/NAME of their original. */
export const VOLUMES_BY_SOURCE: Index<RawstorVolume> = {
  kind: VOLUME,
  name: "source",
  values: ({ metadata, spec: { source }, status }) => {
    const allocated = status?.conditions?.find(({ type }) => type === conditions.ALLOCATED);
    if (source === undefined || allocated?.status === "True") return [];
    return [source.snapshotId ?? `${metadata.namespace ?? ""}/${source.volume ?? ""}`];
  },
};

/** The indexes that the controller declares. */
export const INDEXES: readonly Index<never>[] = [
  index(MAPS_BY_TARGET),
  index(MAPS_BY_NODE),
  index(MAPS_BY_OWNER),
  index(MAPS_BY_SNAPSHOT),
  index(VOLUMES_BY_ID),
  index(VOLUMES_BY_SOURCE),
  index(VOLUMES_BY_LACK),
  index(VOLUMES_BY_MAP),
];

/** The objects that a declared index lists under `value`. */
export function lookUp<T extends object>(
  reader: Reader,
  { kind, name }: Index<T>,
  value: string,
): readonly Live<T>[] {
  return reader.list(kind, { index: { name, value } });
}
