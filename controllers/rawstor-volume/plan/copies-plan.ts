// The input and the result of planning the copies of one map.
import type { LabelSelector } from "#api/meta/index.ts";
import type { MapWork, RawstorMapSpec, SnapshotSpace } from "#api/rawstor/v1alpha1/index.ts";
import type { MakingChange, WantedChange } from "#api/workload/rawstor/volume/volume-map.ts";

/** A map, and the targets that it may use. */
export interface Copies {
  readonly id: string;
  readonly spec: RawstorMapSpec;
  readonly selector: LabelSelector | undefined;
  /** The last report of the client that rebuilds its copies. */
  readonly work?: MapWork | undefined;
  /** The space that the map's snapshots take, which every copy needs too. */
  readonly snapshots?: readonly SnapshotSpace[] | undefined;
  /** Targets that are chosen last for a new copy, such as those of the volume's other stripes. */
  readonly avoid?: readonly string[] | undefined;
}

/** Changes of the map, in order. */
export interface CopiesPlan {
  readonly changes: readonly (WantedChange | MakingChange)[];
  /** Why there is no place for a copy that is missing. */
  readonly shortage?: string;
  /** The time until the plan changes without an event, such as when a target counts as lost. */
  readonly dueInMs?: number;
}
