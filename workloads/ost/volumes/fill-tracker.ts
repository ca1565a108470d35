import type { FillToken } from "#workloads/core/rawstor/ost/index.ts";

import { BLOCK_BYTES } from "../disk/layout.ts";

/** A byte range from `start` (inclusive) to `end` (exclusive). */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/**
 * Tracks which bytes of an object the client has written since a rebuild started (FILL_START).
 * Rebuild data (FILL) may be older than those writes, so it goes only into the gaps between them.
 * The tracker lives in memory only: after a restart of the target, the rebuild starts again.
 */
export class FillTracker {
  readonly token: FillToken;
  /** One bit per block, set once the whole block has been written. Bits are never cleared. */
  readonly #fullBlocks: Uint8Array;
  /**
   * The written ranges of each partly written block, sorted and disjoint. When they cover the
   * block, the entry is deleted and the block's bit in `#fullBlocks` is set.
   */
  readonly #partialBlocks = new Map<number, readonly Span[]>();

  constructor(token: FillToken, sizeBytes: number) {
    this.token = token;
    this.#fullBlocks = new Uint8Array(Math.ceil(sizeBytes / BLOCK_BYTES / 8));
  }

  /** Records a write or discard of a byte range. */
  add(offset: number, lengthBytes: number): void {
    const end = offset + lengthBytes;
    for (let at = offset; at < end;) {
      const block = Math.floor(at / BLOCK_BYTES);
      const blockEnd = (block + 1) * BLOCK_BYTES;
      const span = { start: at, end: Math.min(end, blockEnd) };
      if (!this.#isFullyWritten(block)) this.#addPart(block, span);
      at = blockEnd;
    }
  }

  /** Returns the unwritten parts of a block-aligned range, in ascending order. */
  gaps(offset: number, lengthBytes: number): readonly Span[] {
    const gaps: Span[] = [];
    for (let at = offset; at < offset + lengthBytes; at += BLOCK_BYTES) {
      const block = at / BLOCK_BYTES;
      if (this.#isFullyWritten(block)) continue;
      for (const gap of complement(this.#partialBlocks.get(block) ?? [], at)) {
        const last = gaps.at(-1);
        if (last?.end === gap.start) gaps[gaps.length - 1] = { start: last.start, end: gap.end };
        else gaps.push(gap);
      }
    }
    return gaps;
  }

  /**
   * Blocks beyond the bitmap count as written: the object grew after the rebuild started, so they
   * hold no old data to copy.
   */
  #isFullyWritten(block: number): boolean {
    const byte = this.#fullBlocks[block >> 3];
    return byte === undefined || (byte & (1 << (block & 7))) !== 0;
  }

  #addPart(block: number, span: Span): void {
    const parts = merge([...(this.#partialBlocks.get(block) ?? []), span]);
    const [only] = parts;
    if (only !== undefined && only.end - only.start === BLOCK_BYTES) {
      this.#partialBlocks.delete(block);
      this.#fullBlocks[block >> 3] = (this.#fullBlocks[block >> 3] ?? 0) | (1 << (block & 7));
    } else {
      this.#partialBlocks.set(block, parts);
    }
  }
}

function merge(spans: readonly Span[]): readonly Span[] {
  const merged: Span[] = [];
  for (const span of [...spans].sort((a, b) => a.start - b.start)) {
    const last = merged.at(-1);
    if (last === undefined || last.end < span.start) merged.push(span);
    else merged[merged.length - 1] = { start: last.start, end: Math.max(last.end, span.end) };
  }
  return merged;
}

/** Returns the ranges of the block at `start` that the sorted, disjoint `parts` do not cover. */
function complement(parts: readonly Span[], start: number): readonly Span[] {
  const gaps: Span[] = [];
  let at = start;
  for (const part of parts) {
    if (part.start > at) gaps.push({ start: at, end: part.start });
    at = part.end;
  }
  const end = start + BLOCK_BYTES;
  return at < end ? [...gaps, { start: at, end }] : gaps;
}
