// The table of damaged blocks, and the comparison of one group on a medium with bad sectors.
import { expect, it } from "@jest/globals";

import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { toFilesError } from "#workloads/platform/files/index.ts";

import { dataPosition, GROUP_BYTES, sumsPosition } from "../disk/layout.ts";
import { Damage, DAMAGED_BLOCKS_MAX } from "./damage.ts";
import { damagedIn, groupBuffer, type ReadAt } from "./group-reader.ts";

const id = "a" as ObjectId;
const range = { id, first: 512, count: 512 };

it("a scrub replaces what is known of its range, and of no other", async () => {
  const damage = new Damage();
  damage.add(id, [7, 513, 514]);
  expect(await damage.verify(range, () => Promise.resolve([514, 600]))).toEqual([600]);
  expect(damage.blocksOf(id, 0)).toEqual([7, 514, 600]);
  expect(damage.blocksOf(id, 515)).toEqual([600]);
});

it("a block that is written while it is read is not damaged", async () => {
  const damage = new Damage();
  await damage.verify(range, () => {
    damage.changed(id, 513, 2);
    damage.changed("b" as ObjectId, 515, 1);
    return Promise.resolve([513, 514, 515]);
  });
  expect(damage.blocksOf(id, 0)).toEqual([515]);
});

it("an object that is released while it is read leaves nothing", async () => {
  const damage = new Damage();
  damage.add(id, [7]);
  await damage.verify(range, () => {
    damage.forget(id);
    return Promise.resolve([513]);
  });
  expect([damage.count, damage.summary]).toEqual([0, []]);
});

it("keeps a limited number of blocks, and more once some are written", () => {
  const damage = new Damage();
  const blocks = Array.from({ length: DAMAGED_BLOCKS_MAX + 10 }, (_, block) => block);
  damage.add(id, blocks);
  expect(damage.count).toBe(DAMAGED_BLOCKS_MAX);
  damage.changed(id, 0, 1);
  expect(damage.add(id, blocks.slice(-10))).toEqual([DAMAGED_BLOCKS_MAX]);
});

/** A file of zeros whose byte at `badAt` cannot be read. */
function failingAt(badAt: number, code = "EIO"): ReadAt {
  return (buffer, position) => {
    if (position > badAt || badAt >= position + buffer.byteLength) {
      return Promise.resolve(buffer.fill(0).byteLength);
    }
    return Promise.reject(toFilesError("read", Object.assign(new Error(code), { code })));
  };
}

it("a bad sector damages its block, or all blocks whose checksums it holds", async () => {
  const [group, buffer] = [{ group: 1, count: 3 }, groupBuffer()];
  const inData = failingAt(dataPosition(GROUP_BYTES + 5000));
  expect(await damagedIn(inData, group, buffer)).toEqual([513]);
  expect(await damagedIn(failingAt(sumsPosition(1)), group, buffer)).toEqual([512, 513, 514]);
  const noMemory = damagedIn(failingAt(sumsPosition(1), "ENOMEM"), group, buffer);
  await expect(noMemory).rejects.toThrow("ENOMEM");
});
