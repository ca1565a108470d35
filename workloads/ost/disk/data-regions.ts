// Finds the groups of an object or a layer that may hold data, without reading them. A rebuild
// skips the others, so the cost of comparing a sparse volume follows its data and not its size.
import type { DataRegions } from "#workloads/core/rawstor/ost/index.ts";
import { nextData } from "#workloads/platform/files/index.ts";

import { groupAt, sumsPosition } from "./layout.ts";

/** The maximum number of groups that one answer lists. */
const LISTED_MAX = 256;
/** A search ends after this time, because it blocks while the kernel reads the file's extents. */
const SEARCH_MS = 5;
/** The maximum number of groups that one answer covers, which bounds its time on the event loop. */
const COVERED_MAX = 16_384;

/** Lists the next groups from `first` on that satisfy `mayHoldData`, among `count` groups. */
export function listRegions(
  first: number,
  count: number,
  mayHoldData: (group: number) => boolean,
): DataRegions {
  const regions: number[] = [];
  const last = Math.min(count, first + COVERED_MAX);
  let end = first;
  for (; end < last && regions.length < LISTED_MAX; end++) if (mayHoldData(end)) regions.push(end);
  return { regions, end };
}

/**
 * Lists the next groups from `first` on that are not holes in an object's file. Groups that
 * `isBeingWritten` count too, because some file systems have reported unsynced data as holes.
 */
export function findDataRegions(
  fd: number,
  { first, count }: { readonly first: number; readonly count: number },
  isBeingWritten: (group: number) => boolean,
): DataRegions {
  const written = listRegions(first, count, isBeingWritten);
  const found = new Set<number>();
  const untilMs = performance.now() + SEARCH_MS;
  let end = first;
  while (end < written.end && found.size < LISTED_MAX) {
    const group = groupAt(nextData(fd, sumsPosition(end)));
    if (group < written.end) found.add(group);
    end = Math.min(written.end, group + 1);
    if (performance.now() >= untilMs) break;
  }
  for (const group of written.regions) found.add(group);
  return listRegions(first, end, (group) => found.has(group));
}
