// A disk on which each cold read and each sync takes time, so that a request's time grows with its
// size. A user's request stays within its time limit on such a disk; that of maintenance may not.
import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { Fault, FaultWorld } from "./faults.ts";

/** The reads for a checksum or index page: the page, and the file system's blocks that locate it. */
const READS_PER_PAGE = 3;

/** The cold reads for the checksum or index pages of a range, in each of so many files. */
export function pageReadsOf(offset: number, lengthBytes: number, files = 1): number {
  const regions =
    Math.ceil((offset + lengthBytes) / REGION_BYTES) - Math.floor(offset / REGION_BYTES);
  return regions * files * READS_PER_PAGE;
}

/** The accesses for reading or syncing so much data. */
export function accessesOf(bytes: number): number {
  return 1 + Math.floor(bytes / (1 << 20));
}

/** Slows down one disk or all of them for a while. */
export const SLOW_DISK: Fault = {
  name: "slow-disk",
  weight: 2,
  strike({ targets, time }, dice) {
    const slow = dice.chance(0.5) ? targets : [dice.pick(targets)];
    const accessMs = dice.pick([10, 100, 400, 500]);
    for (const target of slow) target.accessMs = accessMs;
    time.after(dice.int(2_000, 18_000), () => {
      for (const target of slow) target.accessMs = 0;
    });
    return true;
  },
};

/**
 * Checks that maintenance never lowers the number of current copies: a copy may be left out only if
 * it retires or its target has failed. Returns the violations, which grow as time passes. They mean
 * nothing once the map has been restored from a backup, which may list a stale copy as current.
 */
export function watchEvictions({
  maps,
  targets,
}: Pick<FaultWorld, "maps" | "targets">): readonly string[] {
  const violations: string[] = [];
  maps.onLeftOut = ({ target, state, retiring }) => {
    const hasFailed = targets.some((one) => one.name === target && one.hasFailed);
    if (state !== "Current" || retiring === true || hasFailed) return;
    violations.push(`eviction: the copy on ${target} was left out, but its target has not failed`);
  };
  return violations;
}
