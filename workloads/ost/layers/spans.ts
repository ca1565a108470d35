// Ranges of blocks. All work on layers is cut into spans, so it needs one index page at a time.
import { BLOCK_BYTES, GROUP_BLOCKS, segmentsOf } from "../disk/layout.ts";

/** Consecutive blocks of an object that lie within one group. */
export interface Span {
  readonly first: number;
  readonly count: number;
}

/** The group that a span lies in. */
export function groupOf({ first }: Span): number {
  return Math.floor(first / GROUP_BLOCKS);
}

/** The blocks that a byte range touches, ascending. */
export function spansOf(offset: number, lengthBytes: number): readonly Span[] {
  return segmentsOf(offset, lengthBytes).map((segment) => {
    const first = Math.floor(segment.offset / BLOCK_BYTES);
    const end = Math.ceil((segment.offset + segment.lengthBytes) / BLOCK_BYTES);
    return { first, count: end - first };
  });
}

/** The runs of blocks in `span` that satisfy `test`, each at most `countMax` long. */
export function runsOf(
  span: Span,
  test: (block: number) => boolean,
  countMax = GROUP_BLOCKS,
): readonly Span[] {
  const runs: { first: number; count: number }[] = [];
  let run: { first: number; count: number } | undefined;
  for (let block = span.first; block < span.first + span.count; block++) {
    if (!test(block)) run = undefined;
    else if (run !== undefined && run.count < countMax) run.count += 1;
    else runs.push((run = { first: block, count: 1 }));
  }
  return runs;
}

/** The bytes of `part` within `data`, which holds the blocks from `first` on. */
export function bytesOf(data: Uint8Array, first: number, part: Span): Uint8Array {
  const at = (part.first - first) * BLOCK_BYTES;
  return data.subarray(at, at + part.count * BLOCK_BYTES);
}

/** The checksums of `part` within `hashes`, which has those of the blocks from `first` on. */
export function hashesOf(hashes: BigUint64Array, first: number, part: Span): BigUint64Array {
  return hashes.subarray(part.first - first, part.first - first + part.count);
}
