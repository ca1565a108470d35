// The dependencies of an Mst shard, and the settings of its class, which are read from the
// generation.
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
  /** If true, version checks are accepted although other replicas may have written. */
  readonly casLocal: boolean;
  /**
   * Reads are refused if another replica has not been heard from for longer than this. Undefined
   * allows any staleness.
   */
  readonly stalenessBoundMs: number | undefined;
  /**
   * The interval at which a replica pulls from the others, unless the staleness bound requires a
   * shorter one.
   */
  readonly syncIntervalMs: number;
  /** Whether a write is on the disk before it is answered. */
  readonly isPersistent: boolean;
  /**
   * If true, arriving slots are not served until all writes that were acknowledged elsewhere have
   * arrived.
   */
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
  /**
   * The writer id of this shard, which no other shard that writes the same objects has. Defaults to
   * `node`.
   */
  readonly writer?: string;
  /**
   * Whether the store has lost writes, in which case the shard's remaining data cannot be trusted
   * as it is.
   */
  readonly isDamaged?: () => boolean;
  /** While this is true the replica makes no promises, because a promise cannot be withdrawn. */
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

/** Returns the interval at which a replica pulls from the others. */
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
  // The operator refuses a value that is not a number.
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
