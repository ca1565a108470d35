// A growth that a target refuses, with the real client: the copy moves, and the volume grows.
import { expect, it } from "@jest/globals";

import { parseVolumeTrouble } from "#api/workload/older-texts.ts";

import { beginMove } from "./moves.ts";
import { opened, page, soon, worldWithCopies } from "./script.ts";

it("a refused growth succeeds as soon as the copy has left its target", async () => {
  const world = worldWithCopies(2);
  const { maps, time, targets } = world;
  const volume = await opened(world);
  await soon(world, volume.write(0, page(7)));
  for (const target of targets) target.refusesGrowth = target.name === "a";
  const toBytes = 2 * maps.spec.sizeBytes;
  maps.change({ kind: "grow", toBytes });
  // By then the attempts are a minute apart.
  await time.run(time.nowMs + 130_000);
  expect([maps.trouble, parseVolumeTrouble(maps.trouble).isNoRoom]).toEqual([
    expect.stringContaining(" a: "),
    true,
  ]);
  expect(beginMove(world)).toBe(true);
  await time.run(time.nowMs + 60_000, () => maps.spec.copies[0]?.state === "Out");
  await time.run(time.nowMs + 5_000);
  expect(maps.spec.sizeBytes).toBe(toBytes);
  await soon(world, volume.write(toBytes - 4096, page(8)));
  expect((await soon(world, volume.read(0, 4096)))[0]).toBe(7);
  expect(world.wholeness()).toEqual([]);
});
