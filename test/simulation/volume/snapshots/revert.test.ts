// Reverts under scripted faults. Every second seed of `npm run sim -- snapshots` has random ones.
import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { planMaps } from "#workloads/mds/reconstruct/plan.ts";

import { ControlPlane } from "./control.ts";
import { Reverts } from "./reverts.ts";
import { Script } from "./script.ts";

const BLOCKS = [0, 33, 64, 600, 1000];

/** A detached volume whose blocks have changed since the snapshot `old`. */
class Story extends Script {
  readonly reverts = new Reverts(this.world);
  backup: RawstorMapSpec = this.first.maps.spec;

  get last() {
    return this.first.maps.spec.reverts?.last;
  }

  async prepare(beforeSnapshot = (): void => undefined): Promise<void> {
    await this.open();
    for (const block of BLOCKS.slice(1)) await this.write(block);
    beforeSnapshot();
    await this.snapshot("old");
    for (const block of BLOCKS) await this.write(block);
    await this.stopUsers();
    this.backup = this.first.maps.spec;
    void new ControlPlane(this.world, this.dice.fork()).runMds();
  }

  async stopUsers(): Promise<void> {
    void this.reverts.stopUsers();
    await this.pass(5_000);
  }

  /** Requests a revert, and lets mds die after its first change of a block. */
  async crashHalfWay(): Promise<void> {
    const [target] = this.first.targets;
    expect(this.reverts.request("old")).toBe(true);
    await this.until(() => this.last?.state === "Copying");
    const state = { hasChanged: false };
    if (target !== undefined)
      target.onEvent = (event) => (state.hasChanged ||= event === "changed");
    void this.reverts.runMds();
    await this.until(() => state.hasChanged);
    this.reverts.mds.isDead = true;
    this.first.maps.cut.add("node-m");
    await this.pass(100);
  }

  async finish(): Promise<void> {
    this.first.maps.cut.clear();
    await this.until(() => this.last?.state === "Ended" && this.reverts.mds.isDead);
    await this.open();
    expect(this.world.users.at(-1)?.opened).toBeDefined();
    expect(await this.faults()).toEqual([]);
  }

  /** The map that `mds reconstruct` makes from the targets. */
  reconstructed(): RawstorMapSpec {
    const volume = this.first.id as ObjectId;
    const found = this.first.holders.map(({ name, disk: { epoch, map, chain, sizeBytes = 0 } }) => {
      const objects = [{ id: volume, sizeBytes, layers: chain.infos }];
      return { target: name, address: name, volumes: [{ volume, epoch, map, objects }] };
    });
    const step = planMaps(found, [], new Set())[0]?.step;
    if (step?.kind !== "create") throw new Error("no map is made");
    return step.spec;
  }
}

it.each<[string, (story: Story) => RawstorMapSpec]>([
  ["the same map", ({ first }) => first.maps.spec],
  ["a map from before the request", ({ backup }) => backup],
  ["such a map whose epoch has passed the targets'", ({ backup }) => ({ ...backup, epoch: 99 })],
  ["a reconstructed map", (story) => story.reconstructed()],
])("a crash half-way keeps users out, and the revert continues, with %s", async (_name, mapOf) => {
  const story = new Story(1, 2);
  await story.prepare();
  await story.crashHalfWay();
  story.first.maps.spec = mapOf(story);
  await story.open();
  expect(story.world.users).toEqual([]);
  await story.finish();
  expect(story.world.counts["reverted"]).toBe(1);
});

it.each([0, 99])("a map from half-way with %i more epochs does not revert again", async (more) => {
  const story = new Story(1, 2);
  await story.prepare();
  await story.crashHalfWay();
  const halfWay = story.first.maps.spec;
  await story.finish();
  await story.write(33);
  await story.stopUsers();
  story.first.maps.spec = { ...halfWay, epoch: halfWay.epoch + more };
  await story.finish();
  story.reverts.repeatRequests();
  expect(story.last?.state).toBe("Ended");
  expect(story.world.counts["reverted"]).toBe(1);
});

it("goes back to the safety snapshot if the wanted one is lost half-way", async () => {
  const story = new Story(2, 2);
  await story.prepare();
  await story.crashHalfWay();
  const { maps } = story.first;
  const holder = maps.spec.lease?.holder ?? "";
  story.world.judge.deleted("old");
  maps.change({ kind: "fail-snapshot", holder, id: "old", message: "lost", isLost: true });
  story.world.deleteSnapshot("old");
  await story.finish();
  expect(story.last).toMatchObject({ snapshotId: "before-r1", failure: expect.any(String) });
});

it("a block that is damaged on every copy of the snapshot does not stop the revert", async () => {
  const story = new Story(1, 2);
  const disks = story.first.holders.map(({ disk }) => disk);
  await story.prepare(() => disks.forEach((disk) => disk.breakBlock(33, 1n)));
  expect(disks.map(({ damaged }) => [...damaged])).toEqual([[], []]);
  story.reverts.request("old");
  void story.reverts.runMds();
  await story.finish();
  expect(disks.map(({ damaged }) => [...damaged])).toEqual([[33], [33]]);
});

it.each([
  ["only a stale copy has", 2],
  ["no copy has", 1],
])("a revert does not repeat for ever if %s the layer", async (_name, copies) => {
  const story = new Story(1, copies);
  await story.prepare();
  await story.crashHalfWay();
  const { maps } = story.first;
  maps.change({ kind: "leave-out", holder: maps.spec.lease?.holder ?? "", target: "b0" });
  // A damaged journal makes a target refuse its layer, and the older ones.
  const [layer] = story.first.target("a0").disk.chain.layers;
  if (layer !== undefined) layer.state = "filling";
  if (copies === 1) story.world.judge.deleted("old");
  maps.cut.clear();
  await story.until(() => story.last?.state === "Ended");
  expect(story.last?.snapshotId).toBe(copies === 1 ? "before-r1" : "old");
});
