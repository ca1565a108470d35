// Removes expired objects and entries. Readers already cannot see them, so this only decides when
// their space is freed. The same timer drives the purges of purge.ts.
import type { CancelTimer, Logger } from "#api/base/index.ts";

import type { Time } from "../base/timers.ts";
import type { ClockGate } from "../raft/clock-probes.ts";
import { DamageGuard } from "../storage/damage-guard.ts";
import type { Shard } from "./shard.ts";

/** The interval between sweeps of the shards. */
const LOOK_MS = 1_000;
/** The shorter interval while a shard has more to remove. */
const AGAIN_MS = 50;

/** Starts sweeping, and returns a function that stops it. */
export function sweepExpired(
  member: {
    readonly clockGate: Pick<ClockGate, "timeFor"> | undefined;
    readonly collections: readonly { readonly shards: readonly Pick<Shard, "purge" | "sweep">[] }[];
  },
  { clock, timers }: Time,
  log: Logger,
): () => void {
  const guard = new DamageGuard(log);
  let stop: CancelTimer;
  let purging: Pick<Shard, "purge" | "sweep"> | undefined;
  /** Returns true if more is to be removed at once. */
  const sweep = (): boolean => {
    const shards = member.collections.flatMap((collection) => collection.shards);
    let isBusy = false;
    for (const shard of shards) {
      const nowMs = member.clockGate?.timeFor("removal");
      if (nowMs === undefined) return false;
      if (guard.run(() => shard.sweep(nowMs)) === true) isBusy = true;
    }
    // One shard purges at a time, so the length of a turn does not depend on the number of shards.
    // Shards take turns after each pass, so that long passes of the first shards do not starve the
    // others.
    const first = purging === undefined ? 0 : Math.max(0, shards.indexOf(purging));
    purging = [...shards.slice(first), ...shards.slice(0, first)].find(
      ({ purge }) => guard.run(() => purge?.step(clock.monotonicMs())) === true,
    );
    return isBusy || purging !== undefined;
  };
  const look = (): void => {
    stop = timers.schedule(sweep() ? AGAIN_MS : LOOK_MS, look);
  };
  stop = timers.schedule(LOOK_MS, look);
  return () => stop();
}
