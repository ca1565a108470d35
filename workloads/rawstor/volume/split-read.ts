// A target fails a whole read for one damaged block. If every replica does so, each block may still
// be intact on one of them, so the read is repeated in halves.
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { Piece } from "./compare-copy.ts";

/** Cuts a range at a block border near its middle. Undefined if it lies within one block. */
export function halvesOf({ offset, lengthBytes }: Piece): readonly [Piece, Piece] | undefined {
  const first = Math.floor(offset / CHECKSUM_BLOCK_BYTES);
  const end = Math.ceil((offset + lengthBytes) / CHECKSUM_BLOCK_BYTES);
  if (end - first < 2) return undefined;
  const middle = Math.floor((first + end) / 2) * CHECKSUM_BLOCK_BYTES;
  return [
    { offset, lengthBytes: middle - offset },
    { offset: middle, lengthBytes: offset + lengthBytes - middle },
  ];
}

/**
 * Reads both halves of a range and joins them; undefined if the range lies within one block. Both
 * reads start before this returns, so that a fence or a loss of writes fails them like any other.
 */
export function readInHalves(
  range: Piece,
  read: (half: Piece) => Promise<Uint8Array>,
): Promise<Uint8Array> | undefined {
  const halves = halvesOf(range);
  if (halves === undefined) return undefined;
  return Promise.all([read(halves[0]), read(halves[1])]).then(([head, tail]) => {
    const data = new Uint8Array(range.lengthBytes);
    data.set(head);
    data.set(tail, halves[0].lengthBytes);
    return data;
  });
}
