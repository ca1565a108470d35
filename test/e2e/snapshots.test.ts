// Snapshots of PostgreSQL under load, through the real external-snapshotter, while one target dies
// and another is drained. Each kept snapshot, a clone and a backup made with restic become
// databases that hold every commit from before them and none from after them. Meanwhile, claims
// and snapshots that two small targets have refused for lack of space are deleted.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { deploySnapshots, removeSnapshots } from "#hack/scripts/deploy/snapshots.ts";
import { Commits, type DatabaseCopy } from "#test/support/commits.ts";

import { alongside } from "./support/alongside.ts";
import { claimOf, type DataSource } from "./support/claim-user.ts";
import { DATABASE_POD, prepareDatabases } from "./support/database.ts";
import { installDriver } from "./support/driver.ts";
import { killProcess, onNode } from "./support/faults.ts";
import {
  abandonRestoreAndClone,
  claimSelectedTargets,
  deleteEverything,
  requestRefusedSnapshots,
  SELECTING_CLASS,
} from "./support/full-disks.ts";
import { eventually, waitCondition, type Kube } from "./support/kube.ts";
import {
  fromSnapshot,
  moveClaim,
  moveSnapshot,
  runOnClaim,
  takeSnapshot,
  waitBound,
} from "./support/snapshots.ts";
import { addTargets, removeTargets, wholeVolume, type TargetDisk } from "./support/targets.ts";
import { loadToolImage } from "./support/tool-image.ts";
import { openWorld, type World } from "./support/world.ts";

const MINUTES_3 = 180_000;
const EVERY_MS = 10_000;
const SNAPSHOTS_MIN = 7;
/**
 * The number of kept snapshots. The first one stays throughout, so it meets every fault and
 * deletion.
 */
const KEPT = 3;
const CLAIM = `data-${DATABASE_POD}`;
const SIZE = "128Mi";
const RESTIC = { program: "restic", package: "restic", purpose: "backs up a snapshot" };
/** StorageClasses of one copy, by file system: the disks have no room for more. */
const SINGLE = { ext4: "e2e-single-ext4", xfs: "e2e-single-xfs" };
/** Holds the backup, on a disk that no target uses. */
const OUTSIDE = { nodeName: "node-1", path: "/var/lib/e2e-snapshots" };
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  return { name: `snapshots-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-1" };
});
/**
 * The targets that fill up. Their claims select them by a label, and every other claim of this file
 * is too large for them.
 */
const SMALL_DISKS: readonly TargetDisk[] = ["node-1", "node-2"].map((nodeName) => {
  const path = "/var/lib/rawstor/disks/disk-2";
  return { name: `full-disks-${nodeName}`, nodeName, path, capacity: "64Mi" };
});
const REFUSED = { snapshots: "e2e-snapshots-refused", restores: "e2e-snapshots-abandoned" };

type Moment = Omit<DatabaseCopy, "address">;

let world: World;
let backups: Kube;
let commits: Commits;
let startDatabase: Awaited<ReturnType<typeof prepareDatabases>>;
let resticImage: string;
let volume: string;
let mapId: string;
const kept = new Map<string, Moment>();

const say = (line: string): void => void process.stderr.write(`snapshots: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-snapshots");
  backups = world.kube.in("e2e-snapshots-backups");
  await backups.run("delete", "namespace", backups.namespace, "--ignore-not-found");
  await backups.run("create", "namespace", backups.namespace);
  for (const name of Object.values(REFUSED)) await openWorld(name);
  await removeSnapshots(world.cluster);
  await installDriver(world.cluster, say);
  await addTargets(world.kube, [...DISKS, ...SMALL_DISKS]);
  for (const [type, name] of Object.entries(SINGLE)) {
    const head = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name } };
    const parameters = { copies: "1", "csi.storage.k8s.io/fstype": type };
    await world.kube.apply(JSON.stringify({ ...head, provisioner: "csi.rawstor.io", parameters }));
  }
  await ensureHostPrograms(hostRunner, say, [RESTIC], "");
  resticImage = await loadToolImage(world.cluster, {
    name: "restic",
    programs: ["/usr/bin/restic"],
  });
  startDatabase = await prepareDatabases(world);
  await world.kube.apply(claimOf("database", SIZE));
  commits = new Commits(await startDatabase("database"));
  await commits.start();
  volume = `pvc-${String((await world.kube.get("pvc", CLAIM))?.metadata.uid)}`;
  mapId = String((await wholeVolume(world.kube, volume, MINUTES_3)).status?.["volumeId"]);
}, 1_800_000);

afterAll(async () => {
  await commits?.stop();
  const hasCrds =
    (await world.kube.get("crd", "volumesnapshots.snapshot.storage.k8s.io")) !== undefined;
  const kinds = ["statefulsets", "pods", "pvc", ...(hasCrds ? ["volumesnapshots"] : [])].join(",");
  for (const kube of [backups, world.kube])
    await kube.run("delete", kinds, "--all", "--timeout=120s");
  await backups.run("delete", "namespace", backups.namespace, "--wait=false");
  const refused = Object.values(REFUSED);
  await world.kube.run("delete", "namespace", ...refused, "--ignore-not-found", "--timeout=120s");
  const classes = [...Object.values(SINGLE), SELECTING_CLASS];
  await world.kube.run("delete", "storageclass", ...classes, "--ignore-not-found");
  await onNode(world, OUTSIDE.nodeName, "rm", "-rf", OUTSIDE.path);
  await removeTargets(world, [...DISKS, ...SMALL_DISKS]);
  await removeSnapshots(world.cluster);
  await world.dispose();
}, 600_000);

async function mapSpec(): Promise<RawstorMapSpec | undefined> {
  return (await world.kube.get("rawstormap", mapId))?.spec as RawstorMapSpec | undefined;
}

async function currentTargets(): Promise<readonly string[]> {
  const copies = (await mapSpec())?.copies ?? [];
  return copies.filter(({ state }) => state === "Current").map(({ target }) => target);
}

/** The counts of commits around a step that copies the database. */
async function momentOf(copy: () => Promise<unknown>): Promise<Moment> {
  const before = commits.counts;
  await copy();
  return { before, after: commits.counts };
}

/** Starts a database on the claim `data-NAME-0`, compares it, and deletes both. */
async function expectDatabase(name: string, moment: Moment): Promise<void> {
  const address = await startDatabase(name);
  expect(await commits.differences({ address, ...moment })).toEqual([]);
  say(`${name} has the ${moment.before.reduce((sum, one) => sum + one)} commits before it`);
  await world.kube.run("delete", `statefulset/${name}`, `pvc/data-${name}-0`, "--wait=false");
}

async function expectRestored(name: string, from: DataSource, moment: Moment): Promise<void> {
  await world.kube.apply(claimOf(name, SIZE, from, SINGLE.ext4));
  await expectDatabase(name, moment);
}

/** Kills the target of one copy, and drains that of the other; both copies are rebuilt. */
async function breakTargets(): Promise<void> {
  const rawstor = world.kube.in("rawstor-system");
  const [killed = "", drained = ""] = await currentTargets();
  const [pod] = await rawstor.list("pods", `rawstor.io/target=${killed}`);
  const place = { pod: String(pod?.metadata.name), node: String(pod?.spec?.["nodeName"]) };
  await killProcess({ ...world, kube: rawstor }, { ...place, folder: "", claim: "" });
  say(`${killed} killed`);
  await delay(EVERY_MS);
  await world.kube.patch("osttarget", drained, { spec: { maintenance: "Drain" } });
  const isEmpty = { type: "Drained", status: "True" };
  await waitCondition(world.kube, { kind: "osttarget", name: drained }, isEmpty, MINUTES_3);
  say(`${drained} drained`);
  await world.kube.patch("osttarget", drained, { spec: { maintenance: null } });
}

async function snapshotAndPrune(name: string): Promise<void> {
  kept.set(name, await momentOf(() => takeSnapshot(world.kube, name, CLAIM)));
  say(`${name} taken`);
  if (kept.size <= KEPT) return;
  const older = [...kept.keys()].slice(1, -1);
  const victim = older[Math.floor(Math.random() * older.length)] ?? "";
  kept.delete(victim);
  await world.kube.run("delete", "volumesnapshot", victim, "--wait=false");
  say(`${victim} deleted`);
}

async function controllerRestarts(): Promise<readonly unknown[]> {
  const pods = await world.kube
    .in("rawstor-csi")
    .list("pods", "app.kubernetes.io/name=csi-controller");
  return pods
    .filter(({ metadata }) => !("deletionTimestamp" in metadata))
    .flatMap(({ status }) => status?.["containerStatuses"] as readonly Record<string, unknown>[])
    .filter(({ name }) => name === "snapshotter")
    .map(({ containerID, ready }) => ({ containerID, ready }));
}

it("snapshots work once the CRDs come, without a restart of the driver", async () => {
  const before = await controllerRestarts();
  expect(before).toMatchObject([{ ready: true }, { ready: true }]);
  await deploySnapshots(world.cluster, say);
  await snapshotAndPrune("snapshot-0");
  expect(await controllerRestarts()).toEqual(before);
  const { status } = (await world.kube.get("volumesnapshot", "snapshot-0")) ?? {};
  expect(status?.["restoreSize"]).toBe(SIZE);
}, 900_000);

describe("under the load of a database, and on full disks beside it,", () => {
  it("snapshots are taken and deleted while one target dies and another is drained", async () => {
    const first = await currentTargets();
    const faults = { areOver: false };
    const snapshots = async (): Promise<void> => {
      for (let count = 1; count < SNAPSHOTS_MIN || !faults.areOver; count += 1) {
        await Promise.all([snapshotAndPrune(`snapshot-${count}`), delay(EVERY_MS)]);
      }
    };
    const breaking = delay(EVERY_MS).then(breakTargets);
    await Promise.all([snapshots(), breaking.finally(() => (faults.areOver = true))]);
    await wholeVolume(world.kube, volume, MINUTES_3);
    expect(await currentTargets()).not.toContain(first[1]);
    await eventually("the deleted snapshots to leave the map", MINUTES_3, async () =>
      (await mapSpec())?.snapshots?.length === KEPT ? true : undefined,
    );
    expect(await commits.differences()).toEqual([]);
    const { ms, errors } = commits.takeSilence();
    say(`no commit for at most ${ms} ms; ${errors.join("; ").slice(0, 300) || "no error"}`);
    say(`\n${await world.kube.run("get", "rawstor,volumesnapshots", "-A")}`);
  }, 600_000);

  it("each snapshot restores to the database of its moment, from the rebuilt copy alone", async () => {
    // The copy that was killed would otherwise serve the reads.
    const [oldest = ""] = await currentTargets();
    await world.kube.patch("osttarget", oldest, { spec: { maintenance: "Drain" } });
    const isEmpty = { type: "Drained", status: "True" };
    await waitCondition(world.kube, { kind: "osttarget", name: oldest }, isEmpty, MINUTES_3);
    await world.kube.patch("osttarget", oldest, { spec: { maintenance: null } });
    expect(kept.size).toBe(KEPT);
    await Promise.all(
      [...kept].map(([name, moment]) => expectRestored(name, fromSnapshot(name), moment)),
    );
  }, 600_000);

  it("a clone of the claim is the database of its moment", async () => {
    const moment = await momentOf(async () => {
      const source = { kind: "PersistentVolumeClaim", name: CLAIM } as const;
      await world.kube.apply(claimOf("clone", SIZE, source));
      await waitBound(world.kube, "data-clone-0");
    });
    await expectDatabase("clone", moment);
    expect(await commits.differences()).toEqual([]);
  }, 400_000);

  it("snapshots outlive their claim", async () => {
    await commits.stop();
    await world.kube.run("delete", "statefulset/database", `pvc/${CLAIM}`, "--timeout=120s");
    await world.kube.run(
      "wait",
      `pv/${volume}`,
      `rvol/${volume}`,
      "--for=delete",
      "--timeout=120s",
    );
    expect((await mapSpec())?.snapshots).toHaveLength(KEPT);
  }, 300_000);

  it("a snapshot is backed up from another namespace, and the backup restores to the database", async () => {
    const [name, moment] = [...kept].at(-1) as [string, Moment];
    await moveSnapshot(world.kube, name, backups);
    const job = { image: resticImage, size: SIZE, outside: OUTSIDE };
    const restic = "RESTIC_PASSWORD=e2e restic --no-cache --repo /outside/repository";
    const script = `${restic} init; ${restic} backup /data/main`;
    await runOnClaim(backups, { ...job, name: "backup", script, dataSource: fromSnapshot(name) });
    await backups.run("delete", "pvc,volumesnapshots", "--all", "--wait=false");
    await world.kube.run("delete", "volumesnapshots", "--all", "--timeout=120s");
    await eventually("the map to go with its last snapshot", MINUTES_3, async () =>
      (await mapSpec()) === undefined ? true : undefined,
    );
    await runOnClaim(backups, {
      ...job,
      name: "restored",
      script: `${restic} restore latest -t /`,
    });
    const moved = await moveClaim(backups, "data-restored-0", world.kube);
    await backups.run("delete", "rawstorvolumes", "--all", "--timeout=120s");
    await wholeVolume(world.kube, moved, MINUTES_3);
    await expectDatabase("restored", moment);
  }, 600_000);

  alongside({
    "a claim waits until its class selects enough targets, and then uses these": () =>
      claimSelectedTargets(
        world.kube.in(REFUSED.snapshots),
        SMALL_DISKS.map(({ name }) => name),
      ),
    "snapshots that had no room are deleted with their claim and namespace": async () => {
      await requestRefusedSnapshots(world.kube.in(REFUSED.snapshots));
      await deleteEverything(world.kube.in(REFUSED.snapshots));
    },
    "the sources of an abandoned restore and clone are deleted with their namespace": async () => {
      await abandonRestoreAndClone(world.kube.in(REFUSED.restores));
      await deleteEverything(world.kube.in(REFUSED.restores));
    },
  });
});

it("a snapshot of XFS restores into a larger claim, whose file system grows", async () => {
  const job = { image: resticImage, storageClass: SINGLE.xfs, outside: OUTSIDE };
  await runOnClaim(world.kube, {
    ...job,
    name: "small",
    size: "300Mi",
    script: "echo 42 >/data/n",
  });
  // No pod has the volume now, so mds takes the snapshot.
  await takeSnapshot(world.kube, "small", "data-small-0");
  const script = "cat /data/n; df -m /data | awk 'END { print $(NF - 4) }'";
  const large = { name: "large", size: "400Mi", script, dataSource: fromSnapshot("small") };
  const [content, mebibytes] = (await runOnClaim(world.kube, { ...job, ...large })).split("\n");
  expect(content).toBe("42");
  expect(Number(mebibytes)).toBeGreaterThan(300);
}, 600_000);
