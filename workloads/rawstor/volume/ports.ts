// The dependencies of a replicated volume's client: the metadata service (mds) that stores the
// volume map, connections to the storage targets, and a clock. Simulations supply their own.
import type { Scheduler } from "#api/base/index.ts";
import type { MapWork, RawstorMapSpec, SnapshotSpace } from "#api/rawstor/v1alpha1/index.ts";
import type { HolderChange, MapRefusal } from "#api/workload/rawstor/volume/volume-map.ts";
import type { ObjectId, VolumeTarget } from "#workloads/core/rawstor/ost/index.ts";

/** A volume map, together with the name of the node that each of its targets runs on. */
export interface VolumeView {
  readonly spec: RawstorMapSpec;
  readonly nodes: Readonly<Record<string, string>>;
}

/** The reply of mds to a change of the volume map: the resulting map, or a refusal. */
export type ChangeAnswer =
  | { readonly kind: "ok"; readonly view: VolumeView }
  | {
      readonly kind: "refused";
      readonly reason: MapRefusal | "Missing";
      readonly message: string;
    };

/** Access to the map of one volume. Every async method rejects while mds is unreachable. */
export interface MapService {
  /** Reads the volume map. Resolves to undefined if the volume does not exist. */
  get(): Promise<VolumeView | undefined>;
  /** Applies a change to the volume map. It is safe to retry a change whose reply was lost. */
  change(change: HolderChange): Promise<ChangeAnswer>;
  /** Publishes rebuild progress or an error in the volume's status. Undefined clears the report. */
  report(work: MapWork | undefined): Promise<void>;
  /** Publishes the space of the snapshots. A service without a status lacks this method. */
  reportSnapshots?(space: readonly SnapshotSpace[]): Promise<void>;
  /** Calls `changed` whenever the map may have changed. Returns a function that ends the watch. */
  watch(changed: () => void): () => void;
  close(): void;
}

/** A monotonic clock in milliseconds, with timers. */
export interface VolumeTime extends Scheduler {
  nowMs(): number;
  /** Milliseconds since 1970, for the time of a snapshot. If absent, `nowMs` is used. */
  dateMs?(): number;
}

/** Opens a connection to a target, or rejects with RawstorError. */
export type Connect = (to: {
  /** The address as host:port. */
  readonly address: string;
  readonly volume: ObjectId;
  /** Identifies the client to the target, which lets only its newest connection write. */
  readonly client: string;
  readonly epoch: number;
}) => Promise<VolumeTarget>;

/** Resolves after `delayMs` on the given clock. */
export function pause(time: VolumeTime, delayMs: number): Promise<void> {
  return new Promise((resolve) => void time.schedule(delayMs, resolve));
}
