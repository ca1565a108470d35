// Compares a group of an object file with its checksums. It reads past the page cache, which would
// hide damage on the medium and lose the pages that clients need.
import { constants } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";

import { readFully, toFilesError } from "#workloads/platform/files/index.ts";

import { mismatches } from "../disk/blocks.ts";
import {
  BLOCK_BYTES,
  GROUP_BLOCKS,
  GROUP_BYTES,
  SUMS_BYTES,
  sumsPosition,
} from "../disk/layout.ts";
import { isBadSector } from "../disk/read-blocks.ts";

/** Node has WebAssembly, but its types are only in the DOM library. */
declare const WebAssembly: {
  readonly Memory: new (pages: { initial: number; maximum: number }) => { buffer: ArrayBuffer };
};

const WASM_PAGE_BYTES = 65_536;

/**
 * Fills a buffer from a position of a file. The read is short only at the end of the file. Throws
 * FilesError.
 */
export type ReadAt = (buffer: Uint8Array, position: number) => Promise<number>;

/** The indexes of the blocks of a group that do not match the page in front of them. */
export type Compare = (data: Uint8Array, page: BigUint64Array) => readonly number[];

/** Allocates a buffer for one group. */
export function groupBuffer(): Uint8Array {
  return alignedBuffer(SUMS_BYTES + GROUP_BYTES);
}

/** Allocates an aligned buffer for direct reads. Only WebAssembly provides aligned memory. */
export function alignedBuffer(lengthBytes: number): Uint8Array {
  const pages = Math.ceil(lengthBytes / WASM_PAGE_BYTES);
  return new Uint8Array(new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer);
}

/**
 * Runs `use` with the file open. On a file system without direct reads, it reads through the page
 * cache.
 */
export async function withFile<T>(path: string, use: (read: ReadAt) => Promise<T>): Promise<T> {
  const file = await openDirect(path).catch((cause: unknown) => {
    throw toFilesError(`open ${path}`, cause);
  });
  try {
    return await use((buffer, position) => readFully(file.fd, buffer, position));
  } finally {
    await file.close();
  }
}

async function openDirect(path: string): Promise<FileHandle> {
  try {
    return await open(path, constants.O_RDONLY | constants.O_DIRECT);
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code !== "EINVAL") throw cause;
    return open(path, constants.O_RDONLY);
  }
}

/** Numbers, within the object, of the group's blocks that are wrong or that cannot be read. */
export async function damagedIn(
  read: ReadAt,
  { group, count }: { readonly group: number; readonly count: number },
  buffer: Uint8Array,
  compare: Compare = (data, sums) => mismatches(data, sums, 0),
): Promise<readonly number[]> {
  const bytes = buffer.subarray(0, SUMS_BYTES + count * BLOCK_BYTES);
  const position = sumsPosition(group);
  const unreadable = new Set<number>();
  if (!(await isRead(read, bytes, position))) {
    // Reads page by page to find the bad sectors. The checksum page counts as block -1.
    for (let block = -1; block < count; block++) {
      const at = SUMS_BYTES + block * BLOCK_BYTES;
      const page = bytes.subarray(at, at + BLOCK_BYTES);
      if (!(await isRead(read, page, position + at))) unreadable.add(block);
    }
  }
  const sums = new BigUint64Array(bytes.buffer, bytes.byteOffset, GROUP_BLOCKS);
  const wrong = new Set(compare(bytes.subarray(SUMS_BYTES), sums));
  return Array.from({ length: count }, (_, block) => block)
    .filter((block) => wrong.has(block) || unreadable.has(block) || unreadable.has(-1))
    .map((block) => group * GROUP_BLOCKS + block);
}

/** Reads into the buffer. Returns false if the medium fails or the file ends too early. */
async function isRead(read: ReadAt, into: Uint8Array, position: number): Promise<boolean> {
  try {
    return (await read(into, position)) === into.byteLength;
  } catch (cause: unknown) {
    if (isBadSector(cause)) return false;
    throw cause;
  }
}
