// Makes copies equal by their lists of checksums, so that only what differs travels.
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { CopyLink } from "./copy-link.ts";
import { CopyError } from "./copy-link.ts";

/** Data that is read and written at a time. */
const PIECE_BYTES_MAX = 1 << 20;

/** A range of bytes. */
export interface Piece {
  readonly offset: number;
  readonly lengthBytes: number;
}

/** Pieces in which the checksums of the two copies differ. */
export async function differencesOf(
  one: CopyLink,
  other: CopyLink,
  { offset, lengthBytes }: Piece,
): Promise<readonly Piece[]> {
  const [a, b] = await Promise.all([one, other].map((link) => link.checksums(offset, lengthBytes)));
  const pieces: Piece[] = [];
  let begin: number | undefined;
  const count = Math.ceil(lengthBytes / CHECKSUM_BLOCK_BYTES);
  for (let block = 0; block <= count; block += 1) {
    const differs = block < count && a?.[block] !== b?.[block];
    const isLong = begin !== undefined && (block - begin) * CHECKSUM_BLOCK_BYTES >= PIECE_BYTES_MAX;
    if (begin !== undefined && (!differs || isLong)) {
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
 * Makes all copies of a range what the first of them has; where that is damaged, what the next one
 * has. Nothing else may change the range meanwhile.
 */
export async function equalize(links: readonly CopyLink[], range: Piece): Promise<void> {
  const [first, ...others] = links;
  if (first === undefined) return;
  for (const other of others) {
    for (const piece of await differencesOf(first, other, range)) {
      const { from, data } = await readAny(links, piece);
      const to = from === first ? [other] : links.filter((link) => link !== from);
      for (const link of to) await link.change((object) => object.write(piece.offset, data));
    }
  }
}

/** The range from the first copy that has it without damage. Throws {@link CopyError}. */
export async function readAny(
  links: readonly CopyLink[],
  { offset, lengthBytes }: Piece,
): Promise<{ readonly from: CopyLink; readonly data: Uint8Array }> {
  let last: unknown;
  for (const from of links) {
    try {
      return { from, data: await from.read(offset, lengthBytes) };
    } catch (cause: unknown) {
      if (!(cause instanceof CopyError) || cause.failure !== "damaged") throw cause;
      last = cause;
    }
  }
  throw last;
}
