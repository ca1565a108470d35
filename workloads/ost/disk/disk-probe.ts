// A failed read counts as damage to its blocks only while the rest of the disk works. A disk that
// has died or lost its cable must fail requests instead: clients then leave its copies out, and no
// rebuild treats their data as lost. So each failed read is followed by a direct read of the
// superblock.
import { closeSync, constants, openSync, readSync } from "node:fs";

import { toFilesError } from "#workloads/platform/files/index.ts";

import { BLOCK_BYTES } from "./layout.ts";
import { alignedBuffer } from "../scrub/group-reader.ts";

let page: Uint8Array | undefined;

/** Reads the start of a file past the page cache, blocking the event loop. Throws FILES_IO. */
export function probeDisk(path: string): void {
  try {
    const fd = openDirect(path);
    try {
      readSync(fd, (page ??= alignedBuffer(BLOCK_BYTES)), 0, BLOCK_BYTES, 0);
    } finally {
      closeSync(fd);
    }
  } catch (cause: unknown) {
    throw toFilesError("the disk fails everywhere: read of the superblock", cause);
  }
}

function openDirect(path: string): number {
  try {
    return openSync(path, constants.O_RDONLY | constants.O_DIRECT);
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code !== "EINVAL") throw cause;
    return openSync(path, constants.O_RDONLY);
  }
}
