// A StorageClass selects two small targets. A claim that was refused there for lack of space can be
// deleted.
import { afterAll, beforeAll, it } from "@jest/globals";

import { deploySnapshots, removeSnapshots } from "#hack/scripts/deploy/snapshots.ts";

import { installDriver } from "./support/driver.ts";
import {
  abandonRestoreAndClone,
  claimSelectedTargets,
  deleteEverything,
  requestRefusedSnapshots,
  SELECTING_CLASS,
} from "./support/full-disks.ts";
import { addTargets, removeTargets, type TargetDisk } from "./support/targets.ts";
import { openWorld, type World } from "./support/world.ts";

const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  const path = "/var/lib/rawstor/disks/disk-1";
  return { name: `full-disks-${nodeName}`, nodeName, path, capacity: "64Mi" };
});
const NAMESPACES = ["e2e-full-disks-snapshots", "e2e-full-disks-restores"] as const;

let world: World;

const say = (line: string): void => void process.stderr.write(`full-disks: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-full-disks");
  await installDriver(world.cluster, say);
  await deploySnapshots(world.cluster, say);
  await addTargets(world.kube, DISKS);
  for (const name of NAMESPACES) await world.kube.run("create", "namespace", name);
}, 1_800_000);

afterAll(async () => {
  await world.kube.run(
    "delete",
    "namespace",
    ...NAMESPACES,
    "--ignore-not-found",
    "--timeout=120s",
  );
  await world.kube.run("delete", "storageclass", SELECTING_CLASS, "--ignore-not-found");
  await removeTargets(world, DISKS);
  await removeSnapshots(world.cluster);
  await world.dispose();
}, 600_000);

it("a claim waits until its class selects enough targets, and then uses these", async () => {
  await claimSelectedTargets(
    world.kube.in(NAMESPACES[0]),
    DISKS.map(({ name }) => name),
  );
}, 600_000);

it("snapshots that had no room are deleted with their claim and namespace", async () => {
  const kube = world.kube.in(NAMESPACES[0]);
  await requestRefusedSnapshots(kube);
  await deleteEverything(kube);
}, 600_000);

it("the sources of an abandoned restore and clone are deleted with their namespace", async () => {
  const kube = world.kube.in(NAMESPACES[1]);
  await abandonRestoreAndClone(kube);
  await deleteEverything(kube);
}, 600_000);
