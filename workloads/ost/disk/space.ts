// Measures the size and free space of a target's file system, for space-budget.ts.
import { statfsSync } from "node:fs";
import { statfs } from "node:fs/promises";

/** The total and the currently free bytes of a file system, as far as this process may use them. */
export interface Space {
  readonly totalBytes: number;
  readonly availableBytes: number;
}

/** Measures the file system that contains `folder`. */
export async function observeSpace(folder: string): Promise<Space> {
  const { blocks, bfree, bavail, bsize } = await statfs(folder);
  return spaceOf({ blocks, bfree, bavail, bsize }, process.geteuid?.() === 0);
}

/** Like {@link observeSpace}, but synchronous. */
export function observeSpaceSync(folder: string): Space {
  return spaceOf(statfsSync(folder), process.geteuid?.() === 0);
}

/** The space that is kept free for the file system's own metadata: 4 MiB and 1 % of the disk. */
export function headroomBytesOf({ totalBytes }: Space): number {
  return (4 << 20) + Math.ceil(totalBytes / 100);
}

/** Converts a statfs(2) result. Blocks reserved for root count towards the total only for root. */
export function spaceOf(
  file: {
    readonly blocks: number;
    readonly bfree: number;
    readonly bavail: number;
    readonly bsize: number;
  },
  isRoot: boolean,
): Space {
  const reserved = isRoot ? 0 : file.bfree - file.bavail;
  return {
    totalBytes: (file.blocks - reserved) * file.bsize,
    availableBytes: file.bavail * file.bsize,
  };
}
