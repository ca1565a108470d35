// A PostgreSQL database on a claim of two copies, while the targets and the driver below it die.
// Clients outside of the cluster commit all the time; no acknowledged commit is missing or wrong at any
// step, and the volume is whole after each.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { deployStorage } from "#hack/doors/storage.ts";
import { buildImages } from "#hack/images/index.ts";
import { Commits } from "#test/support/commits.ts";

import { DATABASE_CLAIM, DATABASE_POD, startDatabase } from "./support/database.ts";
import { killProcess } from "./support/faults.ts";
import type { Kube } from "./support/kube.ts";
import { waitCondition } from "./support/kube.ts";
import type { TargetDisk } from "./support/targets.ts";
import { addTargets, removeTargets, wholeVolume } from "./support/targets.ts";
import type { World } from "./support/world.ts";
import { openWorld } from "./support/world.ts";

const MINUTES_3 = 180_000;
const IS_READY = { type: "Ready", status: "True" } as const;
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  return { name: `database-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-2" };
});

let world: World;
let csi: Kube;
let rawstor: Kube;
let commits: Commits;
let volume: string;

const say = (line: string): void => void process.stderr.write(`database: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-database");
  csi = world.kube.in("rawstor-csi");
  rawstor = world.kube.in("rawstor-system");
  await deployStorage(world.cluster, await buildImages(), say);
  await addTargets(world.kube, DISKS);
  commits = new Commits(await startDatabase(world));
  await commits.start();
  const claim = await world.kube.get("pvc", DATABASE_CLAIM);
  volume = `pvc-${String(claim?.metadata.uid)}`;
}, 1_800_000);

afterAll(async () => {
  await commits?.stop();
  await world.kube.run("delete", "statefulsets,pods", "--all", "--timeout=60s");
  await world.kube.run("delete", "persistentvolumeclaims", "--all", "--timeout=120s");
  await removeTargets(world, DISKS);
  await world.dispose();
}, 400_000);

/** Loses something under load; the database goes on, and has every commit. */
async function lose(what: string, breakIt: () => Promise<void>): Promise<void> {
  await commits.more();
  commits.takeSilence();
  await breakIt();
  await commits.more();
  const { ms, errors } = commits.takeSilence();
  say(`${what}: no commit for ${ms} ms; ${errors.join("; ").slice(0, 300) || "no error"}`);
  expect(await commits.differences()).toEqual([]);
}

/** Every target serves, the volume has all copies, and status says so. */
async function whole(): Promise<void> {
  for (const { name } of DISKS) {
    await waitCondition(world.kube, { kind: "osttarget", name }, IS_READY, MINUTES_3);
  }
  await wholeVolume(world.kube, volume, MINUTES_3);
}

/** Targets with a copy of the volume. */
async function places(): Promise<readonly string[]> {
  const copies = (await world.kube.get("rawstorvolume", volume))?.status?.["copies"];
  return (copies as readonly { readonly target: string }[]).map(({ target }) => target);
}

async function killPod(kube: Kube, selector: string, node?: string): Promise<void> {
  const pods = await kube.list("pods", selector);
  const pod = pods.find(({ spec }) => node === undefined || spec?.["nodeName"] === node);
  if (pod === undefined) throw new Error(`no pod ${selector} on ${String(node)}`);
  const place = { pod: pod.metadata.name, node: String(pod.spec?.["nodeName"]) };
  await killProcess({ ...world, kube }, { ...place, folder: "", claim: "" });
}

describe("a database on a claim of two copies, under load,", () => {
  it("has a copy on each of two nodes", async () => {
    await whole();
    expect(await places()).toHaveLength(2);
    expect(await commits.differences()).toEqual([]);
  }, 300_000);

  it("goes on when the process of each of its targets dies", async () => {
    for (const target of await places()) {
      await lose(`${target} killed`, () => killPod(rawstor, `rawstor.io/target=${target}`));
      await whole();
    }
  }, 400_000);

  it("goes on when the driver dies", async () => {
    const node = String((await world.kube.get("pod", DATABASE_POD))?.spec?.["nodeName"]);
    await lose("driver killed", () => killPod(csi, "app.kubernetes.io/name=csi-node", node));
    await whole();
  }, 400_000);
});
