// Snapshots and stripes under scripted faults, and a few seeds. More: `npm run sim -- snapshots`.
import { describe, expect, it } from "@jest/globals";

import { STEPS, type Step } from "../sim-chain.ts";
import { cutPower } from "./faults.ts";
import { CHUNK_BLOCKS, Script } from "./script.ts";
import { simulateSnapshots } from "./suite.ts";

const SEEDS = 25;
const LONG_MS = 120_000;

describe("seeds", () => {
  it("replay exactly", async () => {
    const first = await simulateSnapshots({ seed: 1 });
    expect(await simulateSnapshots({ seed: 1 })).toEqual(first);
    expect((await simulateSnapshots({ seed: 2 })).digest).not.toBe(first.digest);
  });

  it(
    "keep every rule",
    async () => {
      const seen = new Set<string>();
      for (let seed = 1; seed <= SEEDS; seed += 1) {
        const { violations, faults } = await simulateSnapshots({ seed });
        expect({ seed, violations }).toEqual({ seed, violations: [] });
        for (const name of Object.keys(faults)) seen.add(name);
      }
      const paths = ["ready", "ready-striped", "ready-by-mds", "rebuilt-layers", "snapshot-read"];
      expect([...seen]).toEqual(expect.arrayContaining(paths));
    },
    LONG_MS,
  );
});

/** Three snapshots of changing data, a new copy, and the deletion of the middle and the newest. */
async function lifeOfSnapshots(script: Script): Promise<void> {
  await script.open();
  await script.write(CHUNK_BLOCKS - 1, 2);
  await script.snapshot("old");
  await script.write(CHUNK_BLOCKS - 1);
  await script.snapshot("middle");
  await script.write(CHUNK_BLOCKS - 2, 3);
  await script.snapshot("new");
  await script.write(0);
  script.addCopy();
  await script.until(() => script.copyStateOf("c0") === "Current");
  await script.delete("middle");
  await script.write(CHUNK_BLOCKS - 2, 3);
  await script.delete("new");
  await script.write(0);
}

describe("a power cut after each step in turn changes no snapshot", () => {
  it.each([
    ["one copy", 1, 1],
    ["two stripes of two copies", 2, 2],
  ] as const)(
    "of %s",
    async (_name, stripes, copies) => {
      const cuts = new Set<Step>();
      for (let wanted = 1; ; wanted += 1) {
        const script = new Script(stripes, copies);
        let count = 0;
        for (const stripe of script.world.stripes) {
          for (const target of stripe.targets) {
            target.onEvent = (event) => {
              const step = STEPS.find((one) => one === event);
              if (step === undefined || (count += 1) !== wanted) return;
              cuts.add(step);
              cutPower(script.world, stripe, target, script.dice);
              script.world.judge.verify(stripe);
            };
          }
        }
        await lifeOfSnapshots(script);
        expect({ wanted, faults: await script.faults() }).toEqual({ wanted, faults: [] });
        if (count < wanted) break;
      }
      expect([...cuts].sort()).toEqual([...STEPS].sort());
    },
    LONG_MS,
  );
});

describe("a snapshot", () => {
  it("shows one moment while a user writes to all stripes and a target is slow", async () => {
    const script = new Script(3, 2);
    const { world, workload } = script;
    await script.open();
    for (const target of world.stripes[1]?.targets ?? []) target.delayMs = 40;
    const alternate = async (one: number, other: number): Promise<void> => {
      while (!workload.isOver) {
        await workload.write(one * CHUNK_BLOCKS);
        await workload.write(other * CHUNK_BLOCKS + one);
        await world.time.sleep(10);
      }
    };
    const writing = Promise.all([alternate(0, 2), alternate(1, 2)]);
    for (let count = 0; count < 8; count += 1) await script.snapshot(`s${count}`);
    workload.isOver = true;
    await script.pass(1_000);
    await writing;
    expect(await script.faults()).toEqual([]);
  });

  it("is not taken from a copy that has lost writes since the attempt began", async () => {
    const script = new Script(1, 2);
    const { first, world } = script;
    await script.open();
    world.requestSnapshot("s");
    // The attempt raises the epoch between its first flush and the lock.
    const { epoch } = first.maps.spec;
    await script.until(() => first.maps.spec.epoch > epoch);
    first.maps.awayUntilMs = world.time.nowMs + 20;
    await script.write(0);
    const lossy = first.target("a0");
    lossy.disk.wipeUnflushed();
    lossy.crash(100, true);
    expect(await script.faults()).toEqual([]);
  });

  it("is not Ready before every stripe has recorded it", async () => {
    const script = new Script(2, 2);
    const { world } = script;
    await script.open();
    await script.write(CHUNK_BLOCKS);
    await script.snapshot("s");
    for (const user of [...world.users]) world.kill(user);
    expect(world.stripes[1]?.maps.spec.snapshots).toMatchObject([{ id: "s", state: "Ready" }]);
    await script.open();
    expect(await script.faults()).toEqual([]);
  });

  it("comes back from the targets when the map is an old backup's", async () => {
    const script = new Script(1, 2);
    const { first, world } = script;
    await script.open();
    await script.snapshot("early");
    const old = first.maps.spec;
    await script.write(0);
    await script.snapshot("late");
    await script.pass(100);
    await script.write(0);
    for (const user of [...world.users]) world.kill(user);
    first.maps.spec = old;
    await script.open();
    expect(await script.faults()).toEqual([]);
  });

  it("is mended where one copy is damaged", async () => {
    const script = new Script(1, 2);
    const { disk } = script.first.target("a0");
    await script.open();
    await script.write(0);
    await script.snapshot("s");
    disk.damaged.add(0);
    await script.write(0);
    expect(disk.chain.infos).toMatchObject([{ damagedBlocks: 1 }]);
    expect(await script.faults()).toEqual([]);
  });

  it("that is deleted leaves no layer and no entry on any stripe", async () => {
    const script = new Script(2, 2);
    await script.open();
    await script.snapshot("s");
    await script.write(CHUNK_BLOCKS - 1, 2);
    await script.delete("s");
    expect(await script.faults()).toEqual([]);
  });

  it("stays as it is while its newer neighbour is being deleted", async () => {
    const script = new Script(1, 1);
    const target = script.first.target("a0");
    await script.open();
    await script.write(0, 20);
    await script.snapshot("old");
    await script.snapshot("new");
    await script.write(0, 20);
    script.world.deleteSnapshot("new");
    await script.until(() => target.disk.chain.layers.at(-1)?.state === "deleting");
    await script.write(0, 20);
    expect(await script.faults()).toEqual([]);
  });
});

describe("a new copy", () => {
  it("gets a snapshot that becomes Ready just before the copy would be current", async () => {
    const script = new Script(1, 2);
    const { first, world } = script;
    world.rebuildBytesPerSecond = 2_000;
    await script.open();
    await script.write(0);
    await script.write(2);
    script.addCopy();
    await script.until(() => first.target("c0").disk.blocks.length > 0);
    // The snapshot is cut before the second block is copied, so the new copy takes no part in it.
    // The rebuild ends while the commit of the snapshot waits for mds.
    first.target("a0").onEvent = () => (first.maps.awayUntilMs = world.time.nowMs + 5_000);
    await script.snapshot("s");
    await script.until(() => script.copyStateOf("c0") === "Current");
    expect(await script.faults()).toEqual([]);
  });

  it("gets a snapshot that users overwrite while it is being filled", async () => {
    const script = new Script(1, 2);
    const { chain } = script.first.target("c0").disk;
    script.world.rebuildBytesPerSecond = 10_000;
    await script.open();
    await script.write(0, 8);
    await script.snapshot("s");
    await script.write(0);
    script.addCopy();
    await script.until(() => chain.layers[0]?.grains.has(0) === true);
    await script.write(4);
    await script.until(() => script.copyStateOf("c0") === "Current");
    expect(await script.faults()).toEqual([]);
  });

  it("gets the layers of several snapshots in their order", async () => {
    const script = new Script(1, 2);
    await script.open();
    for (const name of ["old", "new"]) {
      await script.write(0, 2);
      await script.snapshot(name);
    }
    await script.write(1, 2);
    script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Current");
    const namesOn = (target: string) =>
      script.first.target(target).disk.chain.layers.map(({ name }) => name);
    expect(namesOn("c0")).toEqual(namesOn("a0"));
    expect(await script.faults()).toEqual([]);
  });

  it("joins although a snapshot raises the epoch while it connects", async () => {
    const script = new Script(1, 2);
    const { first, world } = script;
    await script.open();
    first.target("c0").stalledUntilMs = world.time.nowMs + 2_900;
    script.addCopy();
    await script.pass(1_100);
    await script.snapshot("s");
    expect(script.copyStateOf("c0")).toBe("Out");
    await script.until(() => script.copyStateOf("c0") === "Current");
    expect(world.lines.filter((line) => line.includes("reports"))).toEqual([]);
  });

  it("is filled while a write waits for it", async () => {
    const script = new Script(1, 3);
    const { first } = script;
    await script.open();
    first.target("a0").crash(30_000, false);
    await script.write(0);
    first.target("b0").crash(30_000, false);
    // This write reaches c0 and waits for a second copy. The next one cannot start before.
    const early = script.workload.write(1);
    await script.until(() => script.copyStateOf("b0") === "Out");
    await script.write(0, 2);
    await early;
    expect(await script.faults()).toEqual([]);
  });
});

it("a flush makes the writes to all stripes survive a loss of power", async () => {
  const script = new Script(2, 1);
  await script.open();
  await script.write(CHUNK_BLOCKS - 1, 2);
  const flushed = script.world.users[0]?.opened?.device.flush();
  await script.pass(100);
  await flushed;
  for (const stripe of script.world.stripes) stripe.target(`a${stripe.index}`).disk.wipeUnflushed();
  await script.snapshot("s");
  expect(await script.faults()).toEqual([]);
});

it("a map from before a growth gets the size from the targets", async () => {
  const script = new Script(1, 2);
  const { world, first } = script;
  await script.open();
  const backup = first.maps.spec;
  await script.grow(4096);
  await script.write(backup.sizeBytes / 4096);
  world.loseAllClients();
  first.maps.spec = backup;
  await script.open();
  expect(first.maps.spec.sizeBytes).toBe(world.sizeBytes);
  await script.snapshot("s");
  expect(await script.faults()).toEqual([]);
});
