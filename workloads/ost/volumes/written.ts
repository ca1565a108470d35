// Which bytes of an object were written since FILL_START: what a copier brings must not replace
// them. Whole blocks are bits; a block that was written in part keeps its ranges until they are the
// whole block.
import type { FillToken } from "#workloads/core/rawstor/ost/index.ts";

import { BLOCK_BYTES } from "../layout.ts";

/** From `start` up to `end`, which is not in it. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Memory: one bit for each block, of which only pages that are used are real. */
export class WrittenBytes {
  readonly token: FillToken;
  readonly #blocks: Uint8Array;
  readonly #parts = new Map<number, readonly Span[]>();

  constructor(token: FillToken, sizeBytes: number) {
    this.token = token;
    this.#blocks = new Uint8Array(Math.ceil(sizeBytes / BLOCK_BYTES / 8));
  }

  /** Counts a range as written. Beyond the size at the start everything is new and counts, too. */
  add(offset: number, lengthBytes: number): void {
    const end = offset + lengthBytes;
    for (let at = offset; at < end;) {
      const block = Math.floor(at / BLOCK_BYTES);
      const blockEnd = (block + 1) * BLOCK_BYTES;
      const span = { start: at, end: Math.min(end, blockEnd) };
      if (!this.#has(block)) this.#addPart(block, span);
      at = blockEnd;
    }
  }

  /** The parts of a range of whole blocks that were not written, ascending. */
  gaps(offset: number, lengthBytes: number): readonly Span[] {
    const gaps: Span[] = [];
    for (let at = offset; at < offset + lengthBytes; at += BLOCK_BYTES) {
      const block = at / BLOCK_BYTES;
      if (this.#has(block)) continue;
      for (const gap of complement(this.#parts.get(block) ?? [], at)) {
        const last = gaps.at(-1);
        if (last?.end === gap.start) gaps[gaps.length - 1] = { start: last.start, end: gap.end };
        else gaps.push(gap);
      }
    }
    return gaps;
  }

  #has(block: number): boolean {
    const byte = this.#blocks[block >> 3];
    return byte === undefined || (byte & (1 << (block & 7))) !== 0;
  }

  #addPart(block: number, span: Span): void {
    const parts = merge([...(this.#parts.get(block) ?? []), span]);
    const [only] = parts;
    if (only !== undefined && only.end - only.start === BLOCK_BYTES) {
      this.#parts.delete(block);
      this.#blocks[block >> 3] = (this.#blocks[block >> 3] ?? 0) | (1 << (block & 7));
    } else {
      this.#parts.set(block, parts);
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

/** What `parts`, which are ascending and apart, leave of the block at `start`. */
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
