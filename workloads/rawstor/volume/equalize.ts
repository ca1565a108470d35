// Resyncs a byte range between replicas. It compares per-block checksums first, so that only the
// blocks that differ cross the network.
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { CopyLink } from "./copy-link.ts";
import { CopyError } from "./copy-link.ts";

/** The largest amount of data that a resync copies with one read and one write. */
const PIECE_BYTES_MAX = 1 << 20;

/** A byte range of the volume. */
export interface Piece {
  readonly offset: number;
  readonly lengthBytes: number;
}

/** Returns the parts of a range in which two replicas' checksums differ, in ascending order. */
export async function findDifferences(
  one: Pick<CopyLink, "checksums">,
  other: Pick<CopyLink, "checksums">,
  { offset, lengthBytes }: Piece,
): Promise<readonly Piece[]> {
  const [a, b] = await Promise.all([one, other].map((link) => link.checksums(offset, lengthBytes)));
  const pieces: Piece[] = [];
  let begin: number | undefined;
  const count = Math.ceil(lengthBytes / CHECKSUM_BLOCK_BYTES);
  for (let block = 0; block <= count; block += 1) {
    const differs = block < count && a?.[block] !== b?.[block];
    const isAtSizeLimit =
      begin !== undefined && (block - begin) * CHECKSUM_BLOCK_BYTES >= PIECE_BYTES_MAX;
    if (begin !== undefined && (!differs || isAtSizeLimit)) {
      pieces.push(pieceOf(offset, begin, block, offset + lengthBytes));
      begin = undefined;
    }
    if (differs) begin ??= block;
  }
  return pieces;
}

function pieceOf(offset: number, from: number, to: number, end: number): Piece {
  const start = offset + from * CHECKSUM_BLOCK_BYTES;
  return { offset: start, lengthBytes: Math.min(end, offset + to * CHECKSUM_BLOCK_BYTES) - start };
}

/**
 * Makes a range identical on all replicas by copying it from the first replica in `links`. Where
 * that replica is damaged, the next undamaged one is the source. The caller must prevent concurrent
 * writes to the range.
 */
export async function equalize(links: readonly CopyLink[], range: Piece): Promise<void> {
  const [first, ...others] = links;
  if (first === undefined) return;
  for (const other of others) {
    for (const piece of await findDifferences(first, other, range)) {
      const { from, data } = await readUndamaged(links, piece);
      const to = from === first ? [other] : links.filter((link) => link !== from);
      for (const link of to) await link.runChange((object) => object.write(piece.offset, data));
    }
  }
}

/**
 * Reads a range from the first replica that has no checksum error in it. Throws {@link CopyError}
 * if all replicas are damaged there, or if one fails for another reason.
 */
export async function readUndamaged(
  links: readonly CopyLink[],
  { offset, lengthBytes }: Piece,
): Promise<{ readonly from: CopyLink; readonly data: Uint8Array }> {
  let lastError: unknown;
  for (const from of links) {
    try {
      return { from, data: await from.read(offset, lengthBytes) };
    } catch (cause: unknown) {
      if (!(cause instanceof CopyError) || cause.failure !== "damaged") throw cause;
      lastError = cause;
    }
  }
  throw lastError;
}
