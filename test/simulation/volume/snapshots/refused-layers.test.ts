// Layers that a target has refused after damage to its journal.
import { expect, it } from "@jest/globals";

import { ControlPlane } from "./control.ts";
import { Script } from "./script.ts";

/** Two snapshots, and a write after each. */
async function withSnapshots(copies: number): Promise<Script> {
  const script = new Script(1, copies);
  await script.open();
  await script.write(0, 3);
  await script.snapshot("old");
  await script.write(0);
  await script.snapshot("new");
  // The older layer holds nothing in this region, so it reads it from the newer one.
  await script.write(600, 2);
  return script;
}

/** The newest layer loses its blocks, and the start of the target refuses both layers. */
function damageJournal({ first }: Script, name: string): void {
  const { layers } = first.target(name).disk.chain;
  layers.at(-1)?.grains.clear();
  for (const layer of layers) layer.state = "filling";
}

function isRefilled({ first }: Script, name: string): boolean {
  return first.target(name).disk.chain.layers.every(({ state }) => state === "complete");
}

it("refused layers are filled again while their copy stays current", async () => {
  const script = await withSnapshots(2);
  const { epoch } = script.first.maps.spec;
  damageJournal(script, "a0");
  await script.until(() => isRefilled(script, "a0"));
  expect(script.first.maps.spec.epoch).toBe(epoch);
  expect(await script.faults()).toEqual([]);
});

it("refused layers wait for the copy that is away", async () => {
  const script = await withSnapshots(2);
  script.first.target("b0").crash(100_000, false);
  await script.write(5);
  expect(script.copyStateOf("b0")).toBe("Out");
  damageJournal(script, "a0");
  await script.until(() => script.copyStateOf("b0") === "Current" && isRefilled(script, "a0"));
  expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Ready", "Ready"]);
  expect(await script.faults()).toEqual([]);
});

it("refused layers are Lost if the only other copy is a new one, which is then rebuilt", async () => {
  const script = await withSnapshots(1);
  damageJournal(script, "a0");
  script.addCopy();
  await script.until(() => script.copyStateOf("c0") === "Current");
  expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Lost", "Lost"]);
});

it("refused layers are Lost if the other copy returns without them", async () => {
  const script = await withSnapshots(2);
  script.first.target("b0").crash(20_000, false);
  await script.write(5);
  damageJournal(script, "a0");
  damageJournal(script, "b0");
  await script.until(() => script.copyStateOf("b0") === "Current");
  expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Lost", "Lost"]);
});

it("refused layers are kept if their copy becomes current during a review", async () => {
  const script = await withSnapshots(2);
  const [a, b] = [script.first.target("a0"), script.first.target("b0")];
  b.crash(20_000, false);
  await script.write(5);
  damageJournal(script, "a0");
  // The review starts after the rebuild has copied the live object, and a0 answers it late.
  await script.until(() => b.fill !== undefined && b.disk.blocks.includes(5));
  a.stalledUntilMs = script.world.time.nowMs + 1_000;
  const layers = script.world.users[0]?.opened?.stripes[0].layers;
  layers?.reviewSoon();
  layers?.tick();
  await script.until(() => isRefilled(script, "a0"));
  await script.pass(10_000);
  expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Ready", "Ready"]);
});

it("a surplus copy is retired only after it has refilled the refused layers", async () => {
  const script = await withSnapshots(1);
  const { maps } = script.first;
  script.addCopy();
  await script.until(() => script.copyStateOf("c0") === "Current");
  await script.pass(2_000);
  damageJournal(script, "a0");
  // The refill finds no room, so the retirement has to wait through several reviews.
  script.first.target("a0").isFull = true;
  maps.change({ kind: "retire", target: "c0" });
  await script.pass(100_000);
  expect(script.copyStateOf("c0")).toBe("Current");
  expect(maps.trouble).toBe("c0 is kept until a0 has every snapshot");

  script.first.target("a0").isFull = false;
  await script.until(() => script.copyStateOf("c0") !== "Current");
  expect(isRefilled(script, "a0")).toBe(true);
  expect(await script.faults()).toEqual([]);
  expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Ready", "Ready"]);
  await script.until(() => maps.trouble === undefined);
});

it.each([1_000, 20_000, 100_000])(
  "a retiring copy that is away for %i ms returns to refill the refused layers",
  async (awayMs) => {
    const script = await withSnapshots(1);
    const { maps } = script.first;
    script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Current");
    await script.pass(2_000);
    damageJournal(script, "a0");
    void new ControlPlane(script.world, script.dice).runMds();
    script.first.target("c0").crash(awayMs, true);
    maps.change({ kind: "retire", target: "c0" });
    for (let count = 0; count < 5; count += 1) await script.write(count * 150, 2);
    await script.until(() => script.copyStateOf("c0") === undefined);
    expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Ready", "Ready"]);
    expect(isRefilled(script, "a0")).toBe(true);
    expect(await script.faults()).toEqual([]);
  },
);

it.each([
  ["returns soon", 60_000, "Ready"],
  ["stays away", 3_600_000, "Lost"],
])("a rebuild needs refused layers from a copy that %s", async (_name, awayMs, want) => {
  const script = await withSnapshots(2);
  script.first.target("b0").crash(awayMs, false);
  await script.write(5);
  damageJournal(script, "a0");
  script.addCopy();
  await script.pass(200_000);
  await script.until(() => script.copyStateOf("c0") === "Current");
  expect([script.stateOf("old"), script.stateOf("new")]).toEqual([want, want]);
});

it.each(["refused layers", "a damaged block"])(
  "two surplus copies on full disks, each with %s, do not wait for each other",
  async (damage) => {
    const script = await withSnapshots(2);
    const { maps } = script.first;
    script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Current");
    await script.pass(2_000);
    maps.change({ kind: "policy", policy: { ...maps.spec.policy, copies: 1, minCopies: 1 } });
    const surplus = ["b0", "c0"];
    for (const name of surplus) {
      if (damage === "refused layers") damageJournal(script, name);
      else script.first.target(name).disk.breakBlock(1);
      script.first.target(name).isFull = true;
      maps.change({ kind: "retire", target: name });
    }
    await script.until(() => surplus.every((name) => script.copyStateOf(name) !== "Current"));
    expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Ready", "Ready"]);
  },
);

it("a move does not give up the snapshots that only a retired copy has", async () => {
  const script = await withSnapshots(2);
  const { maps } = script.first;
  script.first.target("b0").crash(600_000, false);
  await script.write(5);
  maps.change({ kind: "policy", policy: { ...maps.spec.policy, copies: 1, minCopies: 1 } });
  maps.change({ kind: "retire", target: "b0" });
  damageJournal(script, "a0");
  const move = { from: "a0", reason: "Rebalancing" } as const;
  maps.change({ kind: "add", copy: { target: "c0", address: "c0" }, move });
  await script.pass(600_000);
  await script.until(() => script.copyStateOf("c0") === "Current");
  expect([script.stateOf("old"), script.stateOf("new")]).toEqual(["Ready", "Ready"]);
});
