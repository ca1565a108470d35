// Three disks are full, and a database is under load. New disks let its claim grow and a snapshot
// succeed without a further command, although a target dies during a move. Rebalancing then evens
// out all disks and comes to rest. No volume ever has fewer than two current copies on two nodes.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, afterEach, beforeAll, expect, it } from "@jest/globals";

import type { MapCopy, TargetCapacity } from "#api/rawstor/v1alpha1/index.ts";
import { deploySnapshots, removeSnapshots } from "#hack/scripts/deploy/snapshots.ts";
import { Commits } from "#test/support/commits.ts";

import { createSmallClaims, readChecksums } from "./support/checksummed-claims.ts";
import { claimOf } from "./support/claim-user.ts";
import { DATABASE_POD, startDatabase } from "./support/database.ts";
import { installDriver } from "./support/driver.ts";
import { killProcess } from "./support/faults.ts";
import { mapsOf } from "./support/full-disks.ts";
import { eventually, type Kube } from "./support/kube.ts";
import { waitBound } from "./support/snapshots.ts";
import { addTargets, removeTargets, type TargetDisk } from "./support/targets.ts";
import { openWorld, type World } from "./support/world.ts";

const DEADLINE_MS = 180_000;
/** Longer than the minute after which a volume that has waited for other moves looks again. */
const REST_MS = 65_000;
const CLAIM = `data-${DATABASE_POD}`;
const disksOf = (age: string, disk: number): readonly TargetDisk[] =>
  ["node-1", "node-2", "node-3"].map((nodeName) => {
    const path = `/var/lib/rawstor/disks/disk-${disk}`;
    return { name: `${age}-${nodeName}`, nodeName, path, capacity: "400Mi" };
  });
const OLD = disksOf("old", 1);
const NEW = disksOf("new", 2);
/** With the database on nodes 1 and 2, these leave 16 MiB on each old disk. */
const SMALL = [6, 6, 1].map((count, at) => Array.from({ length: count }, (_, i) => `s${at}-${i}`));

let world: World;
let rawstor: Kube;
let commits: Commits;
let database: string;
let checksums: readonly string[];
let hasFlag = false;
/** The maps that had too few current copies when they were read. */
const degraded = new Set<string>();

const say = (line: string): void => void process.stderr.write(`rebalance: ${line}\n`);
const shown = (): Promise<string> => world.kube.run("get", "osttargets,rvol", "-o", "wide");

beforeAll(async () => {
  world = await openWorld("e2e-rebalance");
  rawstor = world.kube.in("rawstor-system");
  const { kube } = world;
  await installDriver(world.cluster, say);
  await deploySnapshots(world.cluster, say);
  await addTargets(kube, OLD);
  for (const [at, { name }] of OLD.entries()) {
    await kube.patch("osttarget", name, { spec: { weight: 0 } });
    if (at === 2) {
      await kube.apply(claimOf("database", "160Mi"));
      await waitBound(kube, CLAIM);
    }
    await createSmallClaims(kube, SMALL[at] ?? []);
    await kube.patch("osttarget", name, { spec: { weight: null } });
  }
  database = await volumeOf(CLAIM);
  commits = new Commits(await startDatabase(world));
  checksums = await readChecksums(world, SMALL.flat());
  await commits.start();
}, 1_800_000);

afterEach(() => {
  expect([...degraded]).toEqual([]);
});

afterAll(async () => {
  await commits?.stop();
  if (hasFlag) await rawstor.run("rollout", "undo", "deployment/rawstor-operator");
  await world.kube.run("delete", "statefulsets,pods,volumesnapshots", "--all", "--timeout=90s");
  await world.kube.run("delete", "persistentvolumeclaims", "--all", "--timeout=120s");
  await removeTargets(world, [...OLD, ...NEW]);
  await removeSnapshots(world.cluster);
  await world.dispose();
}, 600_000);

async function volumeOf(claim: string): Promise<string> {
  return String((await world.kube.get("pvc", claim))?.spec?.["volumeName"]);
}

/** The copies of every volume, by its name. Notes those that lack redundancy. */
async function readCopies(): Promise<ReadonlyMap<string, readonly MapCopy[]>> {
  const maps = await mapsOf(world.kube);
  for (const { spec } of maps) {
    const current = spec.copies.filter(({ state }) => state === "Current");
    const nodes = new Set(current.map(({ target }) => target.replace(/^\w+-/, "")));
    if (nodes.size < 2) degraded.add(JSON.stringify(spec.copies));
  }
  return new Map(maps.map(({ spec }) => [spec.volume?.name ?? "", spec.copies]));
}

/** Waits for a condition, and watches the redundancy meanwhile. */
async function until(what: string, isMet: () => Promise<boolean>): Promise<void> {
  const probe = async (): Promise<true | undefined> => {
    await readCopies();
    if (await isMet()) return true;
    await delay(500);
    return undefined;
  };
  await eventually(what, DEADLINE_MS, probe, shown);
  say(what);
}

/** The used share of every disk, in percent. */
async function readFills(): Promise<readonly number[]> {
  return (await world.kube.list("osttargets")).map(({ status }) => {
    const { usedBytes, totalBytes } = status?.["capacity"] as TargetCapacity;
    return (100 * usedBytes) / totalBytes;
  });
}

async function isSettled(): Promise<boolean> {
  return [...(await readCopies()).values()].every((copies) => copies.length === 2);
}

it("full disks refuse the growth of a claim, and status shows the room", async () => {
  const { kube } = world;
  await until("the disks are full", async () => (await readFills()).every((fill) => fill > 95));
  await kube.patch("pvc", CLAIM, { spec: { resources: { requests: { storage: "192Mi" } } } });
  await until("the growth is refused", async () =>
    (await kube.run("describe", "pvc", CLAIM)).includes("no target can take the copy"),
  );
  expect(await kube.run("get", "rvol", database)).toMatch(/ROOM[^]* 160Mi .* 16Mi /);
});

it("new disks let the claim grow, although a target dies during the move", async () => {
  const { kube } = world;
  // At this rate the move lasts long enough to be interrupted.
  await kube.patch("rvol", database, { spec: { healingBytesPerSecond: "4Mi" } });
  await addTargets(kube, NEW);
  const filling = async () =>
    (await readCopies()).get(database)?.find(({ state }) => state === "Syncing");
  const { target, move } = await eventually("a move", DEADLINE_MS, filling, shown);
  const [pod] = await rawstor.list("pods", `rawstor.io/target=${target}`);
  const place = { pod: String(pod?.metadata.name), node: String(pod?.spec?.["nodeName"]) };
  await killProcess({ ...world, kube: rawstor }, place);
  const interrupted = (await readCopies()).get(database)?.find((one) => one.target === target);
  expect(["Syncing", "Out"]).toContain(interrupted?.state);
  expect(await kube.run("get", "rvol", database)).toContain(`Growth: ${move?.from} to ${target}`);
  await kube.patch("rvol", database, { spec: { healingBytesPerSecond: null } });
  await until("the claim has grown", async () =>
    (await kube.run("get", "pv", database)).includes(" 192Mi "),
  );
  await commits.more();
  expect(await commits.differences()).toEqual([]);
}, 600_000);

it("a snapshot moves a copy off the disk that is still full", async () => {
  const { kube } = world;
  const claim = `data-${SMALL.flat()[0]}-0`;
  const head = { apiVersion: "snapshot.storage.k8s.io/v1", kind: "VolumeSnapshot" };
  const spec = { source: { persistentVolumeClaimName: claim } };
  await kube.apply(JSON.stringify({ ...head, metadata: { name: "moved" }, spec }));
  await until("the snapshot is ready", async () => {
    return (await kube.get("volumesnapshot", "moved"))?.status?.["readyToUse"] === true;
  });
  const copies = (await readCopies()).get(await volumeOf(claim)) ?? [];
  const current = copies.filter(({ state }) => state === "Current").map(({ target }) => target);
  expect(current).toHaveLength(2);
  expect(current).not.toContain("old-node-3");
  await kube.run("delete", "volumesnapshot", "moved");
}, 600_000);

it("rebalancing brings all disks within 15 points, and then nothing moves", async () => {
  const gap = async (): Promise<number> => {
    const fills = await readFills();
    return Math.max(...fills) - Math.min(...fills);
  };
  expect(await gap()).toBeGreaterThan(50);
  const path = "/spec/template/spec/containers/0/args/-";
  const patch = JSON.stringify([{ op: "add", path, value: "--rebalance" }]);
  await rawstor.run("patch", "deployment", "rawstor-operator", "--type=json", "-p", patch);
  hasFlag = true;
  await rawstor.run("rollout", "status", "deployment/rawstor-operator", "--timeout=120s");
  let last = { copies: "", sinceMs: 0 };
  await until("the disks are even", async () => (await gap()) <= 15 && (await isSettled()));
  await until("nothing moves", async () => {
    const copies = JSON.stringify([...(await readCopies())]);
    if (copies !== last.copies) last = { copies, sinceMs: performance.now() };
    await delay(2_000);
    return performance.now() - last.sinceMs > REST_MS;
  });
  say(`\n${await world.kube.run("get", "osttargets,rvol")}`);
  expect([await isSettled(), (await gap()) <= 15]).toEqual([true, true]);
}, 600_000);

it("every checksum matches when new pods read from the moved copies", async () => {
  await commits.more();
  await commits.stop();
  await world.kube.run("delete", "pod", DATABASE_POD);
  expect(checksums).toHaveLength(SMALL.flat().length);
  expect(await readChecksums(world, SMALL.flat())).toEqual(checksums);
  expect(await commits.differences()).toEqual([]);
  say(`${commits.count} commits; the longest pause was ${commits.takeSilence().ms} ms`);
}, 600_000);
