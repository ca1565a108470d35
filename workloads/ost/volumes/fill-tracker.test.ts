import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import type { FillToken } from "#workloads/core/rawstor/ost/index.ts";

import { FillTracker } from "./fill-tracker.ts";

const BLOCKS = 6;
const SIZE = BLOCKS * 4096;
const range = fc
  .tuple(fc.nat(SIZE - 1), fc.integer({ min: 1, max: 9000 }))
  .map(([offset, length]) => ({ offset, length: Math.min(length, SIZE - offset) }));

describe("FillTracker", () => {
  it("leaves exactly the bytes that were not written (property)", async () => {
    await fc.assert(
      fc.property(fc.array(range, { maxLength: 12 }), fc.nat(BLOCKS - 1), (writes, first) => {
        const written = new FillTracker(1 as FillToken, SIZE);
        const model = new Uint8Array(SIZE);
        for (const { offset, length } of writes) {
          written.add(offset, length);
          model.fill(1, offset, offset + length);
        }
        const found = new Uint8Array(SIZE).fill(1);
        const gaps = written.gaps(first * 4096, SIZE - first * 4096);
        for (const { start, end } of gaps) found.fill(0, start, end);
        expect(found.subarray(first * 4096)).toEqual(model.subarray(first * 4096));
        // Adjacent gaps are merged, so that each MiB of a rebuild becomes one write.
        gaps.slice(1).forEach(({ start }, index) => {
          expect(start).toBeGreaterThan(gaps[index]?.end ?? SIZE);
        });
      }),
    );
  });

  it("counts everything beyond the size at its start as written", () => {
    expect(new FillTracker(1 as FillToken, 8 * 4096).gaps(8 * 4096, 4096)).toEqual([]);
  });
});
