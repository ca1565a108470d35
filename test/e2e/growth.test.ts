// A Basic collection becomes Raft by one edit, under clients outside of the cluster. A pod is
// killed at each step of the conversion. The history must be linearizable, and no acknowledged
// write may be missing.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { Collection } from "./support/collection.ts";
import { condition, eventually } from "./support/kube.ts";
import { Traffic } from "./support/traffic.ts";
import { gatewayOnEveryNode, oneGatewayLess, openWorld, type World } from "./support/world.ts";

const NAME = "notes";
const ODGM = "app.kubernetes.io/component=odgm";
/** The most partitions that the clients of Traffic cover. */
const PARTITIONS = 3;
const BASIC = {
  collection: "growth.Note",
  partitions: PARTITIONS,
  resolvedClass: { consistency: "Strong" },
  storage: { size: "128Mi" },
  deletionPolicy: "Delete",
};

let world: World;
let notes: Collection;
let traffic: Traffic;

const edit = (spec: object): Promise<void> => world.kube.patch("odgmcollection", NAME, { spec });

/** Kills member 0, which owns every partition at first, and waits until writes succeed again. */
async function killOwner(): Promise<void> {
  const pods = await world.kube.list("pods", ODGM);
  const owner = pods.find(({ metadata }) => metadata.name.endsWith("-0"));
  await world.kube.run("delete", "pod", `${owner?.metadata.name}`, "--grace-period=0", "--force");
  await traffic.everywhere();
}

/** The next generation after `known`, or undefined once the conversion has ended. */
async function nextStep(known: number): Promise<number | undefined> {
  const step = await eventually(
    `a generation after ${known}`,
    180_000,
    async () => {
      const found = await notes.get();
      if (condition(found, "Converting") === undefined) return "ended";
      const generation = Number(found.status?.["assignmentGeneration"]);
      return generation > known ? generation : undefined;
    },
    async () => JSON.stringify((await notes.get()).status, null, 1),
  );
  return step === "ended" ? undefined : step;
}

beforeAll(async () => {
  world = await openWorld("e2e-growth");
  notes = new Collection(world, NAME);
  await notes.apply(BASIC);
  await notes.whole(180_000, 1);
  const addresses = await gatewayOnEveryNode(world);
  traffic = new Traffic({ cls: BASIC.collection, partitions: PARTITIONS, addresses });
  await traffic.everywhere();
}, 600_000);

afterAll(async () => {
  await traffic.stop();
  await oneGatewayLess(world);
  await world.kube.run("delete", "odgmcollections", "--all", "--timeout=120s");
  await world.dispose();
}, 300_000);

it("refuses more replicas of Basic, and names the edit that works", async () => {
  await expect(edit({ replicas: 3 })).rejects.toThrow("set shardType Raft");
  await expect(edit({ shardType: "Mst" })).rejects.toThrow("only change from Basic to Raft");
});

it("converts under load, although the owner is killed at each step", async () => {
  let step: number | undefined = Number((await notes.get()).status?.["assignmentGeneration"]);
  await edit({ shardType: "Raft", replicas: 3 });
  await notes.says("Converting", "partitions are converted to Raft", 60_000);
  expect(condition(await notes.get(), "FullyReplicated")?.status).toBe("False");
  await expect(edit({ shardType: "Basic", replicas: 1 })).rejects.toThrow("only change from Basic");
  let kills = 0;
  while ((step = await nextStep(step)) !== undefined) {
    await killOwner();
    kills += 1;
  }
  // The new replicas are receiving their snapshots, or have just received them.
  await killOwner();
  await notes.whole(180_000, 3);
  process.stderr.write(`growth: the owner was killed ${kills} times during the conversion\n`);
  expect(kills).toBeGreaterThan(0);
  expect((await notes.get()).status).toMatchObject({ copies: "3/3" });
  const events = await world.kube.run("get", "events", "--output=jsonpath={.items[*].reason}");
  expect(events.split(" ")).toEqual(expect.arrayContaining(["Converting", "Converted"]));
}, 900_000);

it("has one history, in which nothing that was acknowledged is missing", async () => {
  await traffic.everywhere();
  await traffic.stop();
  await traffic.check();
  process.stderr.write(`growth: ${traffic.summary()}\n`);
});
