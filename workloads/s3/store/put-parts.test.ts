import { expect, it } from "@jest/globals";

import { PART } from "#workloads/core/s3/layout/entries.ts";

import { INDEX_LIMITS } from "../index/port.ts";
import { STORE_TUNING } from "./context.ts";
import { planPutParts, runsOf } from "./put-parts.ts";

const MIB = 2 ** 20;

it("the parts of the largest PUT leave a third of a batch for its conditions", () => {
  const chunks = Array.from({ length: 5120 }, (_, at) => ({
    segment: { name: `${at >> 4}`.padEnd(63, "s"), id: "i".repeat(36) },
    offset: 2 ** 35,
    storedBytes: MIB + 48,
    bytes: MIB,
    hash: 2n ** 63n,
    encoding: 6,
    tableBytes: 2160,
  }));
  const parts = planPutParts(chunks, STORE_TUNING);
  // JSON takes six bytes for each character of this key.
  const owner = { bucketId: "b".repeat(16), key: "\u0001".repeat(1024), modifiedMs: 0, etag: "" };
  const bytes = parts.reduce((sum, part) => sum + PART.encode({ ...owner, ...part }).length, 0);
  expect(runsOf(parts)).toEqual([[1, 40, 128 * MIB]]);
  expect(bytes).toBeLessThan((INDEX_LIMITS.batchBytes * 2) / 3);
});
