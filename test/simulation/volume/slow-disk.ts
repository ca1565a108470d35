// A disk on which each cold read and each sync takes time, so that a request's time grows with its
// size. A user's request stays within its time limit on such a disk; that of maintenance may not.
import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

/** The reads for a checksum or index page: itself, and the file system's blocks that locate it. */
const READS_PER_PAGE = 3;

/**
 * The cold reads for the checksum or index pages of a range, in each of the given number of files.
 */
export function pageReadsOf(offset: number, lengthBytes: number, files = 1): number {
  const regions =
    Math.ceil((offset + lengthBytes) / REGION_BYTES) - Math.floor(offset / REGION_BYTES);
  return regions * files * READS_PER_PAGE;
}

/** Returns the number of disk accesses for reading or syncing `bytes` of data. */
export function accessesOf(bytes: number): number {
  return 1 + Math.floor(bytes / (1 << 20));
}
