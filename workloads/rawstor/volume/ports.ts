// What a client of a redundant volume needs of the world: the service that has its map, its
// targets, and time. Simulations bring their own.
import type { MapWork, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { HolderChange, MapRefusal } from "#api/workload/volume-map.ts";
import type { ObjectId, VolumeTarget } from "#workloads/core/rawstor/ost/index.ts";

/** A map, and the node of each target in it. */
export interface VolumeView {
  readonly spec: RawstorMapSpec;
  readonly nodes: Readonly<Record<string, string>>;
}

/** What the service says to a change. */
export type ChangeAnswer =
  | { readonly kind: "ok"; readonly view: VolumeView }
  | {
      readonly kind: "refused";
      readonly reason: MapRefusal | "Missing";
      readonly message: string;
    };

/** The map of one volume. Every call rejects if the service is not to be had now. */
export interface MapService {
  /** Undefined if there is no such volume. */
  get(): Promise<VolumeView | undefined>;
  /** Harmless to repeat. */
  change(change: HolderChange): Promise<ChangeAnswer>;
  /** Progress of work on the copies, for the volume's status; undefined: there is none. */
  report(work: MapWork | undefined): Promise<void>;
  /** Calls when the map may have changed, until the returned function is called. */
  watch(changed: () => void): () => void;
  close(): void;
}

/** Monotonic milliseconds, and timers. */
export interface VolumeTime {
  nowMs(): number;
  /** Runs once after so long unless the returned function is called before. */
  schedule(delayMs: number, run: () => void): () => void;
}

/** Opens a connection to a target, or rejects with RawstorError. */
export type Connect = (to: {
  /** host:port */
  readonly address: string;
  readonly volume: ObjectId;
  /** Name of the client, for messages. */
  readonly client: string;
  readonly epoch: number;
}) => Promise<VolumeTarget>;

/** Resolves after so long. */
export function pause(time: VolumeTime, delayMs: number): Promise<void> {
  return new Promise((resolve) => void time.schedule(delayMs, resolve));
}
