// Both phases of `npm run bench -- s3-space`, at a small size and on one store.
import { expect, it, jest } from "@jest/globals";

import { fill } from "#test/bench/s3-space/fill.ts";
import { type MemorySample, transfer } from "#test/bench/s3-space/large-object.ts";
import { withStore } from "#test/bench/s3-space/store.ts";

const CAPACITY_BYTES = 2 ** 30;
const OBJECT_BYTES = 40e6;
jest.setTimeout(600_000);

it("two gateways pass a large object, and store 85 % of the disks before a 507", () =>
  withStore({ capacityBytes: CAPACITY_BYTES, isEncrypted: true }, async (store) => {
    const samples: MemorySample[] = [];
    await transfer(store, OBJECT_BYTES, (sample) => samples.push(sample));
    const ends = samples.filter(({ bytes }) => bytes === OBJECT_BYTES);
    expect(ends.map(({ phase }) => phase)).toEqual(["upload", "download"]);
    const { share } = await fill(store);
    expect(share + OBJECT_BYTES / CAPACITY_BYTES).toBeGreaterThanOrEqual(0.85);
  }));
