// Room on the file system of a target.
import { statfs } from "node:fs/promises";

/** Bytes that this process may use, in all and now. */
export interface Space {
  readonly totalBytes: number;
  readonly availableBytes: number;
}

/** File systems keep some blocks for root, which no other user gets. */
export async function observeSpace(folder: string): Promise<Space> {
  const { blocks, bfree, bavail, bsize } = await statfs(folder);
  return spaceOf({ blocks, bfree, bavail, bsize }, process.geteuid?.() === 0);
}

/** See {@link observeSpace}. */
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
