// Tests that seeds replay exactly and that a few pass. `npm run sim -- volume` runs thousands.
import { expect, it } from "@jest/globals";

import { FAULTS } from "./faults.ts";
import { opened, page, soon, worldWithCopies } from "./script.ts";
import { simulate } from "./suite.ts";

it("a seed replays exactly, and another one goes another way", async () => {
  const first = await simulate({ seed: 1 });
  expect(first.violations).toEqual([]);
  expect(await simulate({ seed: 1 })).toEqual(first);
  const other = await simulate({ seed: 2 });
  expect(other.violations).toEqual([]);
  expect(other.digest).not.toBe(first.digest);
});

it("keeps a silent copy in the map when the other one loses its disk meanwhile", async () => {
  const world = worldWithCopies(2);
  const { time, maps, targets } = world;
  const [silent, lost] = targets;
  void world.open("node-x");
  await time.run(5_000);
  const volume = world.users[0]?.volume;
  const early = volume?.write(0, new Uint8Array(4096).fill(7));
  await time.run(6_000);
  await early;
  // The client wants to drop the silent copy, but cannot tell mds before the disk is lost.
  for (const cut of [silent?.cut, maps.cut]) cut?.add("node-x");
  const late = volume?.write(4096, new Uint8Array(4096).fill(8));
  await time.run(12_000);
  lost?.disk.wipe();
  lost?.crash(1_000, true);
  await time.run(16_000);
  for (const cut of [silent?.cut, maps.cut]) cut?.delete("node-x");
  await time.run(60_000);
  expect(world.wholeness()).toEqual([]);
  await late;
  const read = volume?.read(0, 8192);
  await time.run(61_000);
  const data = await read;
  expect([data?.[0], data?.[4096]]).toEqual([7, 8]);
});

it("does not go on with a copy that lost answered writes while the other one is cut off", async () => {
  const world = worldWithCopies(2);
  const { time, targets } = world;
  const [lossy, cut] = targets;
  const volume = await opened(world);
  await soon(world, volume.write(0, page(7)));
  cut?.cut.add("node-x");
  lossy?.disk.wipeUnflushed();
  lossy?.crash(500, true);
  await expect(soon(world, volume.read(0, 4096))).rejects.toMatchObject({
    code: "RAWSTOR_TIMEOUT",
  });
  // The next client does not serve from the copy that lost writes either.
  world.kill(world.users[0] as (typeof world.users)[number]);
  void world.open("node-x");
  await time.run(time.nowMs + 60_000);
  expect(world.lines.at(-1)).toContain("a was restarted and may lack writes");
  cut?.cut.clear();
  const next = await opened(world);
  expect((await soon(world, next.read(0, 4096)))[0]).toBe(7);
  await time.run(time.nowMs + 60_000);
  expect(world.wholeness()).toEqual([]);
});

it("reads nothing from a last copy that lost writes until a flush has told so", async () => {
  const world = worldWithCopies(1);
  const [only] = world.targets;
  const volume = await opened(world);
  await soon(world, volume.write(0, page(7)));
  only?.disk.wipeUnflushed();
  only?.crash(500, true);
  await soon(world, volume.write(4096, page(8)));
  const inDoubt = { code: "RAWSTOR_IN_DOUBT" };
  await expect(soon(world, volume.read(0, 4096))).rejects.toMatchObject(inDoubt);
  await expect(soon(world, volume.flush())).rejects.toMatchObject(inDoubt);
  expect((await soon(world, volume.read(0, 8192)))[4096]).toBe(8);
});

it("follows the targets when the map is an old backup's", async () => {
  const world = worldWithCopies(2);
  const { time, maps, targets } = world;
  const [out] = targets;
  const volume = await opened(world);
  const old = maps.spec;
  out?.crash(60_000, false);
  await soon(world, volume.write(0, page(7)));
  expect(maps.spec.copies.map(({ state }) => state)).toEqual(["Out", "Current"]);
  await soon(world, volume.write(0, page(8)));
  world.kill(world.users[0] as (typeof world.users)[number]);
  await time.run(time.nowMs + 60_000);
  maps.spec = old;
  const next = await opened(world);
  expect((await soon(world, next.read(0, 4096)))[0]).toBe(8);
});

it("fences off the client before, whose writes land nowhere", async () => {
  const world = worldWithCopies(2);
  const first = await opened(world);
  // Cut the client off from the map service, so that it can learn only from the targets.
  world.maps.cut.add("node-x");
  const second = await opened(world, "node-y");
  const fenced = { code: "RAWSTOR_FENCED" };
  await expect(soon(world, first.write(0, page(7)))).rejects.toMatchObject(fenced);
  expect((await soon(world, second.read(0, 4096)))[0]).toBe(0);
});

it("makes copies equal after a client that died in the middle of a write", async () => {
  const world = worldWithCopies(2);
  const { time, targets } = world;
  const volume = await opened(world);
  await soon(world, volume.write(0, page(7)));
  targets[1]?.cut.add("node-x");
  volume.write(0, page(8)).catch(() => undefined);
  await time.run(time.nowMs + 100);
  world.kill(world.users[0] as (typeof world.users)[number]);
  targets[1]?.cut.clear();
  await opened(world);
  expect(world.wholeness()).toEqual([]);
});

it("fills a copy that was away, while it takes every new write", async () => {
  const world = worldWithCopies(2);
  const { time, maps, targets } = world;
  const volume = await opened(world);
  targets[0]?.crash(20_000, false);
  await soon(world, volume.write(4096 * 9, page(7)));
  expect(maps.spec.copies[0]?.state).toBe("Out");
  for (let value = 1; value < 100; value += 1) {
    await soon(world, volume.write(4096 * (value % 5), page(value)));
    await time.run(time.nowMs + 500);
  }
  expect(maps.spec.copies[0]?.state).toBe("Current");
  expect(world.wholeness()).toEqual([]);
});

it("goes on without a copy only when no client can read it any more", async () => {
  const world = worldWithCopies(2);
  const { time, maps, targets } = world;
  const [left, right] = targets;
  const first = await opened(world, "node-b");
  await soon(world, first.write(0, page(7)));
  maps.cut.add("node-b");
  right?.cut.add("node-y");
  const opening = world.open("node-y");
  const epoch = left?.disk.epoch;
  while (left?.disk.epoch === epoch) {
    await soon(world, first.write(4096, page(1)));
    await time.run(time.nowMs + 50);
  }
  // From now on each client reaches one copy.
  left?.cut.add("node-b");
  await soon(world, opening);
  const second = world.users.at(-1)?.volume;
  if (second !== undefined) await soon(world, second.write(0, page(8)));
  expect(second).toBeDefined();
  const read = soon(world, first.read(0, 4096)).then(([value]) => value);
  await expect(read).rejects.toThrow();
});

it("mends damage that no read meets, also behind blocks that no copy has", async () => {
  const world = worldWithCopies(2);
  const { time, maps, targets } = world;
  const [left, right] = targets.map(({ disk }) => disk);
  const volume = await opened(world);
  for (let block = 0; block < 6; block += 1) {
    await soon(world, volume.write(4096 * block, page(block + 1)));
  }
  const { epoch } = maps.spec;
  for (const block of [0, 1, 2, 4]) left?.damaged.add(block);
  for (const block of [0, 1, 3, 5]) right?.damaged.add(block);
  await time.run(time.nowMs + 70_000);
  expect([left, right].map((disk) => [...(disk?.damaged ?? [])])).toEqual([
    [0, 1],
    [0, 1],
  ]);
  for (const block of [2, 3, 4, 5]) {
    for (const disk of [left, right])
      expect(disk?.read(4096 * block, 4096)).toEqual(page(block + 1));
  }
  // The epoch is unchanged, so no copy was left out.
  expect(maps.spec.epoch).toBe(epoch);
});

it("passes the seed in which a restored map is changed under a live client", async () => {
  const kinds = FAULTS.filter(
    ({ name }) => !["planned-stop", "bad-sector", "slow-disk"].includes(name),
  );
  const { violations, faults } = await simulate({ seed: 668_087 }, kinds);
  expect(violations).toEqual([]);
  expect(faults["old-map"]).toBe(1);
});

it.each(["current", "older"])("keeps a stale copy out of a restored map, %s mds", async (mds) => {
  const world = worldWithCopies(3);
  const { maps, targets } = world;
  maps.ignoresSeenEpoch = mds === "older";
  const volume = await opened(world, "node-a");
  const old = maps.spec;
  targets[0]?.crash(60_000, false);
  await soon(world, volume.write(0, page(7)));
  maps.spec = old;
  targets[2]?.crash(60_000, false);
  await soon(world, volume.write(4096, page(8))).catch(() => undefined);
  expect(maps.spec.copies.map(({ state }) => state)).toEqual(["Out", "Current", "Out"]);
});
