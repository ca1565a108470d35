// What an Mst shard is made of, and what its class says about it, read from the generation.
import type { Logger } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { CellKind } from "#workloads/core/grid/merge/index.ts";
import type { Store } from "#workloads/core/grid/store/index.ts";

import type { Time } from "../../base/timers.ts";
import { classSettings } from "../../meta/class-settings.ts";
import type { Committer } from "../../storage/committer.ts";
import type { ReplicaGroup } from "./replica-group.ts";

/** The settings of a class for merging and reading. */
export interface MstSettings {
  /** Kinds of declared entries; others are registers. */
  readonly kinds: ReadonlyMap<string, CellKind>;
  /** A version check counts although other replicas may have written. */
  readonly casLocal: boolean;
  /** Reads are refused if a replica was not heard for longer; undefined: any age will do. */
  readonly stalenessBoundMs: number | undefined;
  /** How often a replica asks the others, if the bound does not want it more often. */
  readonly syncIntervalMs: number;
  /** Whether a write is on the disk before it is answered. */
  readonly isPersistent: boolean;
  /** Slots that come are not served before all that was acknowledged elsewhere is here. */
  readonly wantsAll: boolean;
}

/** The dependencies and settings of one replica of an Mst partition. */
export interface MstShardOptions {
  readonly partition: number;
  readonly number: number;
  readonly store: Store;
  readonly committer: Committer;
  readonly log: Logger;
  /** Incarnation of this member. */
  readonly node: string;
  /** Names its writes, like no other shard's to the same objects; `node` if not given. */
  readonly writer?: string;
  /** The store has lost writes: what is left of the shard does not count as it is. */
  readonly isDamaged?: () => boolean;
  /** While this is true the replica promises nothing, because a promise cannot be taken back. */
  readonly awaitsClock?: () => boolean;
  /** Called when a slot move has made progress. */
  readonly onChange?: () => void;
  readonly settings: MstSettings;
  readonly group: ReplicaGroup;
  /** The clock and timers. They default to those of the process. */
  readonly time?: Time;
}

/** The default sync interval, which the option `mst_sync_interval` overrides. */
export const SYNC_INTERVAL_MS = 1_000;

/** How often a replica asks the others. */
export function pullIntervalMs({ stalenessBoundMs, syncIntervalMs }: MstSettings): number {
  const bound = stalenessBoundMs ?? Number.POSITIVE_INFINITY;
  return Math.max(50, Math.min(syncIntervalMs, bound / 3));
}

/** Entry types that merge; all others are registers. */
const KINDS: Readonly<Record<string, CellKind>> = {
  Counter: "counter",
  Map: "map",
  CrdtMap: "document",
};

/** Settings of the shards of a generation. `cas: Local` is an option of the collection. */
export function mstSettings(spec: CollectionSpec): MstSettings {
  const { consistency, stalenessBoundSeconds, keys } = classSettings(spec);
  const kinds = (keys ?? []).flatMap(({ name, type }): (readonly [string, CellKind])[] => {
    const kind = KINDS[type ?? ""];
    return kind === undefined ? [] : [[name, kind]];
  });
  // The operator refuses what is no number.
  const intervalMs = Number(spec.options["mst_sync_interval"] ?? "");
  const isBounded = consistency === "BoundedStaleness" && stalenessBoundSeconds !== undefined;
  return {
    kinds: new Map(kinds),
    casLocal: spec.options["cas"] === "Local",
    isPersistent: spec.persistent,
    syncIntervalMs: intervalMs > 0 ? intervalMs : SYNC_INTERVAL_MS,
    stalenessBoundMs: isBounded ? stalenessBoundSeconds * 1000 : undefined,
    wantsAll: isBounded || consistency === "ReadYourWrites",
  };
}
