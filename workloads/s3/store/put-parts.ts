// A single PUT with too many chunks for the object's entry lists them in part entries. There are
// several, so that a range read fetches a few kilobytes from the index instead of the whole list.
import type { Chunk, PartRun } from "#workloads/core/s3/layout/entries.ts";

import type { StoreTuning } from "./context.ts";

/**
 * A part lists this many times the chunks of an object's entry. Every part repeats the object's
 * key, and the 40 parts of the largest PUT must fit into one batch.
 */
const INLINE_LISTS_PER_PART = 8;

/** One part entry of a single PUT. */
export interface PutPart {
  readonly number: number;
  readonly sizeBytes: number;
  readonly chunks: readonly Chunk[];
}

/** Cuts the chunks of a body into parts, which are numbered from 1. */
export function planPutParts(
  all: readonly Chunk[],
  { inlineChunks }: StoreTuning,
): readonly PutPart[] {
  const perPart = Math.max(inlineChunks, 1) * INLINE_LISTS_PER_PART;
  return Array.from({ length: Math.ceil(all.length / perPart) }, (_, at) => {
    const chunks = all.slice(at * perPart, (at + 1) * perPart);
    return { number: at + 1, sizeBytes: chunks.reduce((sum, { bytes }) => sum + bytes, 0), chunks };
  });
}

/** The parts of an object, as its entry names them. */
export function runsOf(parts: readonly Pick<PutPart, "number" | "sizeBytes">[]): PartRun[] {
  const runs: [number, number, number][] = [];
  for (const { number, sizeBytes } of parts) {
    const run = runs.at(-1);
    if (run?.[2] === sizeBytes && run[0] + run[1] === number) run[1] += 1;
    else runs.push([number, 1, sizeBytes]);
  }
  return runs;
}
