// The timer that builds and drops indexes until each partition has those of its generation. See
// docs/design/objects.md.
import type { CancelTimer, Logger } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { contentOf, isDefinition } from "#api/workload/oaas/classes/indexes.ts";
import { scanIndex, type IndexPage, type IndexScan } from "#workloads/core/grid/indexes/index.ts";

import type { Time } from "../base/timers.ts";
import { classSettings } from "../meta/class-settings.ts";
import { DamageGuard } from "../storage/damage-guard.ts";
import { objectReader, type ObjectSource } from "./objects.ts";
import type { ObjectPage, ShardIndexes } from "./shard.ts";

/** The interval between checks of the shards, and the pause between two steps. */
const LOOK_MS = 500;
const AGAIN_MS = 10;

/** The parts of a member that {@link keepIndexes} needs. */
export interface IndexedMember {
  readonly mayGrow: boolean;
  readonly collections: readonly {
    readonly spec: CollectionSpec;
    readonly shards: readonly { readonly indexes?: ShardIndexes; readonly hasRoom?: boolean }[];
  }[];
}

/** The indexes that a generation declares, the oldest first. */
export function indexesOf(spec: CollectionSpec): readonly IndexDefinition[] {
  return (classSettings(spec).indexes ?? []).filter(isDefinition);
}

/** Runs one step of a query on the records that a shard's readers see. */
export function scanSource(
  source: ObjectSource,
  scan: IndexScan,
  page: IndexPage,
): ObjectPage | string {
  const { nowMs } = source;
  return scanIndex({ records: source, objects: objectReader(source), nowMs }, scan, page);
}

/**
 * Starts keeping the indexes, and returns a function that stops it. The shards take their steps in
 * turn, so the length of a turn does not depend on their number.
 */
export function keepIndexes(member: IndexedMember, { timers }: Time, log: Logger): () => void {
  const guard = new DamageGuard(log);
  const stepping = new Set<ShardIndexes>();
  let [turn, stop]: [number, CancelTimer | undefined] = [0, undefined];
  const look = (): void => {
    const due = member.collections.flatMap(({ spec, shards }) => {
      const wanted = indexesOf(spec).map(contentOf);
      return shards.flatMap(({ indexes, hasRoom = member.mayGrow }) =>
        indexes?.needsStep(wanted, hasRoom) === true ? [{ indexes, wanted }] : [],
      );
    });
    stop = timers.schedule(due.length > 0 ? AGAIN_MS : LOOK_MS, look);
    const free = due.filter(({ indexes }) => !stepping.has(indexes));
    const next = free[(turn += 1) % free.length];
    if (next === undefined) return;
    stepping.add(next.indexes);
    next.indexes.step(next.wanted, () => stepping.delete(next.indexes), guard);
  };
  stop = timers.schedule(LOOK_MS, look);
  return () => stop?.();
}
