// Reads blocks whose checksums the caller compares itself.
import { FilesError, readCached, readFully } from "#workloads/platform/files/index.ts";

import { BLOCK_BYTES } from "./layout.ts";

/**
 * Fills `into`, a multiple of 4 KiB, from `position`. A block that the medium cannot read comes
 * back as zeros, so that a bad sector is one damaged block and does not fail its neighbours.
 */
export async function readBlocks(fd: number, into: Uint8Array, position: number): Promise<void> {
  try {
    if (readCached(fd, into, position) === into.byteLength) return;
    into.fill(0, await readFully(fd, into, position));
  } catch (cause: unknown) {
    if (!(cause instanceof FilesError) || cause.code !== "FILES_IO") throw cause;
    if (into.byteLength === BLOCK_BYTES) into.fill(0);
    else await readOneByOne(fd, into, position);
  }
}

async function readOneByOne(fd: number, into: Uint8Array, position: number): Promise<void> {
  for (let at = 0; at < into.byteLength; at += BLOCK_BYTES) {
    await readBlocks(fd, into.subarray(at, at + BLOCK_BYTES), position + at);
  }
}
