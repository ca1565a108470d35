// Tests how a volume behaves for its users while copies are away, and after copies have lost
// writes.
import { describe, expect, it } from "@jest/globals";

import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";

import { opened, page, soon, worldWithCopies } from "./script.ts";
import type { VolumeWorld } from "./world.ts";

const IN_DOUBT = { code: "RAWSTOR_IN_DOUBT" };
const CLOSED = { code: "RAWSTOR_CLOSED" };

function pass({ time }: VolumeWorld, delayMs: number): Promise<void> {
  return time.run(time.nowMs + delayMs);
}

/** The code of the call's error, or "ok". */
function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.then(
    () => "ok",
    (cause: { readonly code: unknown }) => cause.code,
  );
}

function losePower({ targets }: VolumeWorld, downMs: number): void {
  for (const target of targets) {
    target.disk.wipeUnflushed();
    target.crash(downMs, true);
  }
}

describe("a buffer that is reused after a failed write", () => {
  it.each([1, 2])("never reaches a volume with %d copies", async (copies) => {
    const world = worldWithCopies(copies);
    const volume = await opened(world);
    for (const target of world.targets) target.crash(40_000, false);
    const buffer = Buffer.from(page(7));
    expect(await soon(world, outcomeOf(volume.write(0, buffer)))).toBe("RAWSTOR_TIMEOUT");
    buffer.fill(9);
    expect(await soon(world, volume.read(0, 4096))).toEqual(page(7));
  });

  it("is not sent by the retries of a fenced client", async () => {
    const world = worldWithCopies(2);
    const [away, fencing] = world.targets;
    const volume = await opened(world);
    away?.crash(1_000, false);
    if (fencing !== undefined) fencing.disk.epoch += 1;
    const buffer = Buffer.from(page(7));
    expect(await soon(world, outcomeOf(volume.write(0, buffer)))).toBe("RAWSTOR_FENCED");
    buffer.fill(9);
    await pass(world, 10_000);
    expect(away?.disk.read(0, 4096)).not.toEqual(page(9));
  });
});

describe("lost writes", () => {
  it.each([100, 900, 1_700, 2_500])("fail a flush that waited for %d ms", async (leadMs) => {
    const world = worldWithCopies(1);
    const volume = await opened(world);
    await soon(world, volume.write(0, page(7)));
    losePower(world, 20_000);
    await pass(world, 20_000 - leadMs);
    const flush = outcomeOf(volume.flush());
    await pass(world, leadMs + 1);
    // The read reconnects while the flush pauses between two attempts.
    const read = outcomeOf(volume.read(0, 4096));
    expect(await soon(world, Promise.all([flush, read]))).toEqual([IN_DOUBT.code, IN_DOUBT.code]);
  });

  it("hold up a flush while the map counts the copy that lost them", async () => {
    const world = worldWithCopies(2);
    const [lossy] = world.targets;
    const volume = await opened(world, "node-a");
    await soon(world, volume.write(0, page(7)));
    lossy?.disk.wipeUnflushed();
    lossy?.crash(1_000, true);
    world.maps.awayUntilMs = Infinity;
    const flush = outcomeOf(volume.flush());
    await pass(world, 1_001);
    void outcomeOf(volume.read(0, 4096));
    // The map still counts the lossy copy, so the next client could choose it.
    expect(await soon(world, flush)).toBe("RAWSTOR_TIMEOUT");
  });

  it.each([1, 2, 3])("on all %d copies are reported, and the volume recovers", async (copies) => {
    const world = worldWithCopies(copies, Infinity);
    const volume = await opened(world);
    await soon(world, volume.write(0, page(7)));
    await soon(world, volume.flush());
    await soon(world, volume.write(4096, page(8)));
    losePower(world, 20_000);
    await expect(soon(world, volume.flush())).rejects.toMatchObject(IN_DOUBT);
    expect(volume.health).toMatchObject({ kind: "failed", ...IN_DOUBT });
    await soon(world, volume.write(8192, page(9)));
    await soon(world, volume.flush());
    const data = await soon(world, volume.read(0, 3 * 4096));
    expect([data[0], data[4096], data[8192]]).toEqual([7, 0, 9]);
    await pass(world, 60_000);
    expect(world.wholeness()).toEqual([]);
    expect(volume.health.kind).toBe("failed");
    expect((await opened(world)).health).toEqual({ kind: "serving" });
  });
});

describe("a driver that restarts", () => {
  /** Attaches the volume, writes without a flush, and returns how to restart the driver. */
  async function written(world: VolumeWorld) {
    const open = async (attach?: AttachRequest, isBackground = false) => {
      for (const user of [...world.users]) world.kill(user);
      world.maps.change({ kind: "close", holder: world.maps.spec.lease?.holder ?? "" });
      await soon(world, world.open("node-x", attach, isBackground));
      return world.users.at(-1)?.volume;
    };
    const volume = await open({ kind: "new" });
    if (volume?.attachmentNumber === undefined) throw new Error("the volume is not attached");
    await soon(world, volume.write(0, page(7)));
    const resume = { kind: "resume", number: volume.attachmentNumber } as const;
    return { volume, open, resume };
  }

  /** Targets return in each phase of the takeover. */
  const DOWN_MS = [100, 2_000, 5_000, 8_000, 11_000];

  it.each([1, 2])("does not resume after %d copies lost power in its absence", async (copies) => {
    for (const downMs of DOWN_MS) {
      const world = worldWithCopies(copies, Infinity);
      const { open, resume } = await written(world);
      losePower(world, downMs);
      expect(await open(resume)).toBeUndefined();
      expect(world.lines.at(-1)).toContain("may have lost");
      expect((await open({ kind: "new" }))?.health).toEqual({ kind: "serving" });
    }
  });

  it.each(DOWN_MS)("does not trust a lossy copy that returns after %d ms", async (downMs) => {
    const world = worldWithCopies(2, Infinity);
    const { open } = await written(world);
    world.targets[0]?.disk.wipeUnflushed();
    world.targets[0]?.crash(downMs, true);
    world.targets[1]?.crash(downMs, false);
    const next = await open({ kind: "new" });
    expect(next && (await soon(world, next.read(0, 4096)))).toEqual(page(7));
  });

  it.each(DOWN_MS)("heeds what targets away for %d ms know of another node", async (downMs) => {
    const world = worldWithCopies(1, Infinity);
    const { open, resume } = await written(world);
    const backup = world.maps.spec;
    world.maps.change({ kind: "revoke", node: "node-x", number: resume.number });
    await soon(world, world.open("node-y", { kind: "new" }));
    world.maps.spec = { ...backup, epoch: world.maps.spec.epoch };
    world.targets[0]?.crash(downMs, false);
    expect(await open(resume)).toBeUndefined();
    expect(world.lines.at(-1)).toContain("had ended");
  });

  it("does not resume after a repair has accepted the loss", async () => {
    const world = worldWithCopies(2, Infinity);
    const { open, resume } = await written(world);
    losePower(world, 5_000);
    for (let repair = 0; repair < 2; repair += 1) {
      expect(await open(undefined, true)).toBeDefined();
      await pass(world, 5_000);
    }
    expect(await open(resume)).toBeUndefined();
  });

  it.each([0, 60_000])("does not resume %d ms after a loss that no flush saw", async (afterMs) => {
    const world = worldWithCopies(1, Infinity);
    const { volume, open, resume } = await written(world);
    losePower(world, 5_000);
    expect(await soon(world, outcomeOf(volume.read(0, 4096)))).toBe(IN_DOUBT.code);
    await pass(world, afterMs);
    await soon(world, volume.close());
    expect(await open(resume)).toBeUndefined();
  });

  it("resumes if one copy has kept its power", async () => {
    const world = worldWithCopies(2, Infinity);
    const { open, resume } = await written(world);
    world.targets[0]?.disk.wipeUnflushed();
    world.targets[0]?.crash(2_000, true);
    const resumed = await open(resume);
    expect(resumed && (await soon(world, resumed.read(0, 4096)))).toEqual(page(7));
  });

  it("resumes after a power cut if the driver before has closed the volume", async () => {
    const world = worldWithCopies(1, Infinity);
    const { volume, open, resume } = await written(world);
    await soon(world, volume.close());
    losePower(world, 5_000);
    const resumed = await open(resume);
    expect(resumed && (await soon(world, resumed.read(0, 4096)))).toEqual(page(7));
  });
});

describe("a request without a time limit", () => {
  it.each([
    ["a cut from all targets", ["a", "b"], "target a is unavailable; target b is unavailable"],
    ["one copy and mds being away", ["a", "mds"], "target a is unavailable; mds does not answer"],
  ])("outlasts %s, and says why it waits", async (_name, away, reason) => {
    const world = worldWithCopies(2, Infinity);
    const volume = await opened(world);
    const cuts = world.targets.filter(({ name }) => away.includes(name)).map(({ cut }) => cut);
    if (away.includes("mds")) cuts.push(world.maps.cut);
    for (const cut of cuts) cut.add("node-x");
    const calls = [volume.write(0, page(7)), volume.flush(), volume.read(0, 4096)] as const;
    await pass(world, 600_000);
    expect(volume.health).toEqual({ kind: "waiting", forMs: expect.closeTo(600_000), reason });
    for (const cut of cuts) cut.clear();
    const [, , data] = await soon(world, Promise.all(calls));
    expect(data).toEqual(page(7));
    expect(volume.health).toEqual({ kind: "serving" });
  });

  it("fails when another client takes the volume, although no target can say so", async () => {
    const world = worldWithCopies(2, Infinity);
    const volume = await opened(world);
    for (const { cut } of world.targets) cut.add("node-x");
    const write = outcomeOf(volume.write(0, page(7)));
    await pass(world, 100_000);
    await opened(world, "node-y");
    await pass(world, 15_000);
    expect(volume.health).toMatchObject({ kind: "failed", code: "RAWSTOR_FENCED" });
    expect(await write).toBe("RAWSTOR_FENCED");
  });

  it.each(["abort", "close"] as const)("ends with %s, and is not sent later", async (end) => {
    const world = worldWithCopies(1, Infinity);
    const volume = await opened(world);
    world.targets[0]?.crash(100_000, false);
    const write = outcomeOf(volume.write(0, page(7)));
    await pass(world, 10_000);
    const ending = volume[end]();
    expect(await soon(world, write)).toBe(CLOSED.code);
    await expect(volume.flush()).rejects.toMatchObject(CLOSED);
    await soon(world, Promise.all([ending, volume.close()]));
    expect(world.maps.spec.lease).toBeUndefined();
    await pass(world, 120_000);
    expect(world.targets[0]?.disk.read(0, 4096)).toEqual(page(0));
  });
});

describe("a write while the disks of all copies are full", () => {
  async function filled(copies: number, requestTimeoutMs?: number) {
    const world = worldWithCopies(copies, requestTimeoutMs);
    const volume = await opened(world);
    await soon(world, volume.write(4096, page(5)));
    for (const target of world.targets) target.isFull = true;
    return { world, volume };
  }

  it.each([
    [1, false],
    [2, false],
    [3, false],
    [2, true],
    [3, true],
  ])("waits for space with %d copies (epochs refused: %p)", async (copies, refusesEpochs) => {
    const { world, volume } = await filled(copies, Infinity);
    for (const target of world.targets) target.refusesEpochs = refusesEpochs;
    const write = outcomeOf(volume.write(0, page(7)));
    await pass(world, 300_000);
    const reason = expect.stringMatching(/target . is full/);
    expect(volume.health).toMatchObject({ kind: "waiting", reason });
    for (const target of world.targets) target.isFull = target.refusesEpochs = false;
    expect(await soon(world, write)).toBe("ok");
    await pass(world, 120_000);
    expect(await soon(world, volume.read(0, 4096))).toEqual(page(7));
    expect(volume.health).toEqual({ kind: "serving" });
    expect(world.wholeness()).toEqual([]);
  });

  it.each([1, 2])("holds up no read, discard or flush with %d copies", async (copies) => {
    const { world, volume } = await filled(copies, Infinity);
    const write = outcomeOf(volume.write(0, page(7)));
    await pass(world, 45_000);
    const startMs = world.time.nowMs;
    expect(await soon(world, volume.read(4096, 4096))).toEqual(page(5));
    await soon(world, volume.discard(4096, 4096));
    await soon(world, volume.flush());
    expect(world.time.nowMs - startMs).toBeLessThan(100);
    expect(await outcomeOf(volume.write(volume.sizeBytes, page(7)))).toBe("RAWSTOR_NO_SPACE");
    volume.abort();
    expect(await write).toBe(CLOSED.code);
  });

  it.each([1, 2])("fails if it has a time limit, with %d copies", async (copies) => {
    const { world, volume } = await filled(copies);
    expect(await soon(world, outcomeOf(volume.write(0, page(7))))).toBe("RAWSTOR_NO_SPACE");
  });
});

describe("a retired copy that mds releases before the client learns that it is out", () => {
  it("does not fence the client", async () => {
    const world = worldWithCopies(2, Infinity);
    const { maps, time, targets } = world;
    const volume = await opened(world);
    maps.change({ kind: "policy", policy: { ...maps.spec.policy, copies: 1 } });
    maps.change({ kind: "retire", target: "a" });
    await time.run(time.nowMs + 60_000, () => maps.spec.copies[0]?.state === "Out");
    maps.awayUntilMs = time.nowMs + 2_000;
    if (targets[0] !== undefined) targets[0].disk.epoch += 1;
    expect(await soon(world, outcomeOf(volume.write(0, page(7))))).toBe("ok");
    expect(await soon(world, volume.read(0, 4096))).toEqual(page(7));
    expect(volume.health).toEqual({ kind: "serving" });
  });
});

describe("a target that announces its stop", () => {
  it.each(["refuses", "drops"])("is left out within a second if its address %s", async (how) => {
    const world = worldWithCopies(2, Infinity);
    const [target] = world.targets;
    const volume = await opened(world);
    target?.stop(how === "refuses" ? 60_000 : 0, false);
    if (how === "drops") target?.cut.add("node-x");
    await pass(world, 10);
    const startMs = world.time.nowMs;
    await soon(world, volume.write(0, page(7)));
    expect(world.time.nowMs - startMs).toBeLessThan(1_000);
    expect(world.maps.spec.copies.map(({ state }) => state)).toEqual(["Out", "Current"]);
  });

  it("stays in the map if no request misses it", async () => {
    const world = worldWithCopies(2, Infinity);
    const volume = await opened(world);
    await pass(world, 2_000);
    const { epoch } = world.maps.spec;
    world.targets[0]?.stop(10_000, false);
    await pass(world, 11_000);
    await soon(world, volume.write(0, page(7)));
    expect(world.maps.spec.epoch).toBe(epoch);
  });

  it("is waited for if it has the last copy, and its reboot loses nothing", async () => {
    const world = worldWithCopies(1, Infinity);
    const volume = await opened(world);
    await soon(world, volume.write(0, page(7)));
    world.targets[0]?.stop(90_000, true);
    await soon(world, Promise.all([volume.write(4096, page(8)), volume.flush()]));
    expect(await soon(world, volume.read(0, 4096))).toEqual(page(7));
    expect(volume.health).toEqual({ kind: "serving" });
  });
});
