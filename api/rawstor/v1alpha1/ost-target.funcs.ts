// The identity of the kind OstTarget, and the defaults of its fields.

import type { Condition, KindId, Quantity } from "../../meta/index.ts";
import { conditions, RAWSTOR_GROUP, REASONS, ZONE_LABEL } from "../../meta/index.ts";

import type { Maintenance, OstTarget, OstTargetSpec } from "./ost-target.ts";

/** Group, version and names of the kind OstTarget. */
export const OST_TARGET = {
  group: RAWSTOR_GROUP,
  version: "v1alpha1",
  kind: "OstTarget",
  plural: "osttargets",
  namespaced: false,
} as const satisfies KindId;

/** The label of a Node that names its rack. */
export const RACK_LABEL = "topology.rawstor.io/rack";
export { ZONE_LABEL };

/** The storage that holds a target's data. */
export type TargetMedium =
  | { readonly kind: "path"; readonly path: string }
  | { readonly kind: "device"; readonly device: string }
  | {
      readonly kind: "claim";
      readonly storageClassName: string | undefined;
      readonly size: Quantity;
    };

/** A target with its defaults filled in. */
export interface EffectiveOstTarget {
  /** Undefined if none is set, which the schema refuses. */
  readonly medium: TargetMedium | undefined;
  readonly weight: number;
  readonly maintenance: Maintenance;
  /** The target's capacity; undefined for all space that is available when it is formatted. */
  readonly capacity: Quantity | undefined;
}

/** `spec` with its defaults. */
export function effectiveOstTarget(spec: OstTargetSpec): EffectiveOstTarget {
  return {
    medium: mediumOf(spec),
    weight: spec.weight ?? 100,
    maintenance: spec.maintenance ?? "None",
    capacity: spec.capacity,
  };
}

/** The target's rack and zone, from its spec or else from the labels of its node. */
export function effectiveTopology(
  spec: OstTargetSpec,
  nodeLabels: { readonly [label: string]: string },
): { readonly rack: string | undefined; readonly zone: string | undefined } {
  return {
    rack: spec.topology?.rack ?? nodeLabels[RACK_LABEL],
    zone: spec.topology?.zone ?? nodeLabels[ZONE_LABEL],
  };
}

/**
 * The condition that says whether the target serves its copies. A target that is being deleted is
 * never Ready, but serves until they have moved, so the state of its disk counts instead.
 */
export function servingConditionOf({ status }: Pick<OstTarget, "status">): Condition | undefined {
  const find = (type: string) => status?.conditions?.find((one) => one.type === type);
  const ready = find(conditions.READY);
  return ready?.reason === REASONS.Deleting ? (find(conditions.DISK_HEALTHY) ?? ready) : ready;
}

function mediumOf(spec: OstTargetSpec): TargetMedium | undefined {
  if (spec.path !== undefined) return { kind: "path", path: spec.path };
  if (spec.device !== undefined) return { kind: "device", device: spec.device };
  const claim = spec.volumeClaimTemplate;
  if (claim === undefined) return undefined;
  return { kind: "claim", storageClassName: claim.storageClassName, size: claim.size };
}
