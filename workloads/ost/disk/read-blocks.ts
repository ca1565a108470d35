// Reads and writes around bad sectors. A sector that cannot be read costs one block of 4 KiB, and
// does not fail its neighbours.
import { open } from "node:fs/promises";

import {
  FilesError,
  readCached,
  readFully,
  readFullySync,
  toFilesError,
  writeFullySync,
} from "#workloads/platform/files/index.ts";

import { BLOCK_BYTES } from "./layout.ts";

/** Direct reads pass on the block layer's codes for a medium error and a failed integrity check. */
const BAD_SECTOR_CODES: readonly unknown[] = ["EIO", "ENODATA", "EILSEQ"];

/** Distinguishes a bad sector from a disk that fails everywhere. */
export interface ReadProbe {
  /** Throws FILES_IO if the disk fails elsewhere too. */
  assertReadable(): void;
}

/** Whether the medium has refused a read. */
export function isBadSector(cause: unknown): boolean {
  if (!(cause instanceof FilesError)) return false;
  return BAD_SECTOR_CODES.includes((cause.cause as NodeJS.ErrnoException | undefined)?.code);
}

/**
 * Tries to fill `into` from the page cache, and returns whether that has worked. A failure is left
 * to the ordinary read that follows.
 */
export function isReadFromCache(fd: number, into: Uint8Array, position: number): boolean {
  try {
    return readCached(fd, into, position) === into.byteLength;
  } catch (cause: unknown) {
    if (cause instanceof FilesError) return false;
    throw cause;
  }
}

/**
 * Fills `into`, a multiple of 4 KiB, from `position`. Returns the indexes of the blocks that cannot
 * be read; they and the bytes beyond the end of the file are zeros.
 */
export async function readBlocks(
  fd: number,
  into: Uint8Array,
  position: number,
  probe?: ReadProbe,
): Promise<readonly number[]> {
  if (isReadFromCache(fd, into, position) || (await isRead(fd, into, position))) return [];
  probe?.assertReadable();
  if (into.byteLength === BLOCK_BYTES) return [0];
  const unreadable: number[] = [];
  for (const [index, block] of blocksOf(into).entries()) {
    if (!(await isRead(fd, block, position + index * BLOCK_BYTES))) unreadable.push(index);
  }
  if (unreadable.length > 0) probe?.assertReadable();
  return unreadable;
}

/** Like {@link readBlocks}, but blocks the event loop. */
export function readBlocksSync(
  fd: number,
  into: Uint8Array,
  position: number,
  probe: ReadProbe,
): readonly number[] {
  try {
    into.fill(0, readFullySync(fd, into, position));
    return [];
  } catch (cause: unknown) {
    if (!isBadSector(cause)) throw cause;
  }
  probe.assertReadable();
  into.fill(0);
  if (into.byteLength === BLOCK_BYTES) return [0];
  return blocksOf(into).flatMap((block, index) =>
    readBlocksSync(fd, block, position + index * BLOCK_BYTES, probe).map(() => index),
  );
}

/**
 * Writes `entries` into the stored `page` from entry `first` on; `page` itself stays as it is. The
 * kernel must read a page to change a part of it, so a bad sector is replaced as a whole.
 */
export function writeEntries(
  fd: number,
  { page, position }: { readonly page: BigUint64Array; readonly position: number },
  first: number,
  entries: BigUint64Array,
): void {
  try {
    const bytes = new Uint8Array(entries.buffer, entries.byteOffset, entries.byteLength);
    writeFullySync(fd, bytes, position + first * 8);
  } catch (cause: unknown) {
    if (!isBadSector(cause)) throw cause;
    const whole = page.slice();
    whole.set(entries, first);
    writeFullySync(fd, new Uint8Array(whole.buffer), position);
  }
}

/**
 * Writes the bytes `from` to `to` of a table of whole pages that is stored at `position`. If a bad
 * sector refuses that, it writes the pages around them.
 */
export function writePart(
  fd: number,
  { table, position }: { readonly table: Uint8Array; readonly position: number },
  from: number,
  to: number,
): void {
  try {
    writeFullySync(fd, table.subarray(from, to), position + from);
  } catch (cause: unknown) {
    if (!isBadSector(cause)) throw cause;
    const [start, end] = [from - (from % BLOCK_BYTES), Math.ceil(to / BLOCK_BYTES) * BLOCK_BYTES];
    writeFullySync(fd, table.subarray(start, end), position + start);
  }
}

/**
 * Reads the first `lengthBytes` of a small file, or the whole file. Returns no bytes if one of
 * their sectors is bad.
 */
export async function readUnlessBad(path: string, lengthBytes?: number): Promise<Buffer> {
  try {
    await using file = await open(path, "r");
    const bytes = Buffer.alloc(lengthBytes ?? (await file.stat()).size);
    return bytes.subarray(0, await readFully(file.fd, bytes, 0));
  } catch (cause: unknown) {
    if (isBadSector(cause)) return Buffer.alloc(0);
    throw toFilesError(`read ${path}`, cause);
  }
}

async function isRead(fd: number, into: Uint8Array, position: number): Promise<boolean> {
  try {
    into.fill(0, await readFully(fd, into, position));
    return true;
  } catch (cause: unknown) {
    if (!isBadSector(cause)) throw cause;
    into.fill(0);
    return false;
  }
}

function blocksOf(bytes: Uint8Array): readonly Uint8Array[] {
  return Array.from({ length: bytes.byteLength / BLOCK_BYTES }, (_, index) =>
    bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES),
  );
}
