// Snapshots of PostgreSQL under load, through the real external-snapshotter, while one target dies
// and another is drained. Each kept snapshot, a clone and a backup made with restic become
// databases that hold every commit from before them and none from after them.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { deploySnapshots, removeSnapshots } from "#hack/scripts/deploy/snapshots.ts";
import { Commits, type DatabaseCopy } from "#test/support/commits.ts";

import { claimOf, claimUser, type DataSource } from "./support/claim-user.ts";
import { DATABASE_POD, prepareDatabases } from "./support/database.ts";
import { installDriver } from "./support/driver.ts";
import { killProcess, onNode } from "./support/faults.ts";
import { eventually, waitCondition, type Kube } from "./support/kube.ts";
import { expectScheduledSnapshots } from "./support/snapshot-schedule.ts";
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
/** StorageClasses of one copy, by file system: the disks have no room for more. */
const SINGLE = { ext4: "e2e-single-ext4", xfs: "e2e-single-xfs" };
/** Holds the backup, on a disk that no target uses. */
const OUTSIDE = { nodeName: "node-1", path: "/var/lib/e2e-snapshots" };
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  return { name: `snapshots-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-1" };
});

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
  await removeSnapshots(world.cluster);
  await installDriver(world.cluster, say);
  await addTargets(world.kube, DISKS);
  for (const [type, name] of Object.entries(SINGLE)) {
    const head = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name } };
    const parameters = { copies: "1", "csi.storage.k8s.io/fstype": type };
    await world.kube.apply(JSON.stringify({ ...head, provisioner: "csi.rawstor.io", parameters }));
  }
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
  await world.kube.run("delete", "storageclass", ...Object.values(SINGLE), "--ignore-not-found");
  await onNode(world, OUTSIDE.nodeName, "rm", "-rf", OUTSIDE.path);
  await removeTargets(world, DISKS);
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

describe("snapshots of a database under load", () => {
  it("work once the CRDs come, without a restart of the driver", async () => {
    const before = await controllerRestarts();
    expect(before).toMatchObject([{ ready: true }, { ready: true }]);
    await deploySnapshots(world.cluster, say);
    await snapshotAndPrune("snapshot-0");
    expect(await controllerRestarts()).toEqual(before);
    const { status } = (await world.kube.get("volumesnapshot", "snapshot-0")) ?? {};
    expect(status?.["restoreSize"]).toBe(SIZE);
  }, 900_000);

  it("are taken and deleted while one target dies and another is drained", async () => {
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

  it("each restore to the database of their moment, from the rebuilt copy alone", async () => {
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

  it("outlive their claim", async () => {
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

  it("are backed up from another namespace, and the backup restores to the database", async () => {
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

it("a claim is reverted to a snapshot from before its growth, and that is undone", async () => {
  const { kube } = world;
  const [claim, pod] = ["data-reverted-0", "reverted-0"];
  const user = { name: "reverted", image: resticImage, script: "exec sleep 3600", size: "32Mi" };
  const run = (script: string) => kube.run("exec", pod, "--", "sh", "-ec", script);
  const scale = async (replicas: number): Promise<void> => {
    await kube.run("scale", "statefulset/reverted", `--replicas=${replicas}`);
    if (replicas > 0) await kube.run("rollout", "status", "statefulset/reverted", "--timeout=180s");
  };
  /** Runs the commands of the guide, and returns the message. */
  const revert = async (value: string, phase: string): Promise<string> => {
    await kube.run("annotate", "--overwrite", "pvc", claim, `rawstor.io/revert-to=${value}`);
    const status = `jsonpath={.metadata.annotations.rawstor\\.io/revert-status}=${value}: ${phase}`;
    const message = "jsonpath={.metadata.annotations.rawstor\\.io/revert-message}";
    const read = () => kube.run("get", "pvc", claim, "-o", message);
    await kube
      .run("wait", "pvc", claim, `--for=${status}`, "--timeout=100s")
      .finally(async () => say(`${value}: ${await read()}`));
    return await read();
  };
  const write = "head -c 4194304 /dev/urandom >/data/file; sync; sha256sum /data/file";
  const sizeOf = async () => Number(await run("df -m /data | awk 'END { print $(NF - 4) }'"));
  if ((await kube.get("volumesnapshotclass", "rawstor").catch(() => undefined)) === undefined) {
    await deploySnapshots(world.cluster, say);
  }
  // The disks have no room beside the volumes of the tests above.
  await kube.run("delete", "statefulsets,pvc,volumesnapshots", "--all", "--timeout=120s");
  await kube.apply(JSON.stringify(claimUser(user)));
  await scale(1);
  const monday = await run(write);
  await takeSnapshot(kube, "monday", claim);
  await kube.patch("pvc", claim, { spec: { resources: { requests: { storage: "64Mi" } } } });
  const tuesday = await run(write);
  expect(await revert("monday", "Failed")).toContain("in use on node");

  await scale(0);
  const [, safety = ""] = /VolumeSnapshot (\S+)/.exec(await revert("monday/2", "Done")) ?? [];
  await scale(1);
  expect(await run("sha256sum /data/file")).toBe(monday);
  expect(await sizeOf()).toBeGreaterThan(40);

  await scale(0);
  await revert(safety, "Done");
  // GitOps puts an earlier value back while the volume is detached.
  await revert("monday/2", "Ignored");
  await scale(1);
  expect(await run("sha256sum /data/file")).toBe(tuesday);

  const name = `pvc-${String((await kube.get("pvc", claim))?.metadata.uid)}`;
  const countOf = async () => (await kube.get("rvol", name))?.status?.["snapshotCount"];
  expect(await countOf()).toBe(3);
  await kube.run("wait", "volumesnapshot", safety, "--for=jsonpath={.status.readyToUse}=true");
  await kube.run("delete", "volumesnapshot", safety, "--timeout=120s");
  await eventually("the safety snapshot to go", MINUTES_3, async () =>
    (await countOf()) === 2 ? true : undefined,
  );
}, 900_000);

it("a schedule takes and prunes snapshots, which outlive their claim", async () => {
  await world.kube.run("delete", "statefulsets,pvc,volumesnapshots", "--all", "--timeout=120s");
  await expectScheduledSnapshots(world.kube);
}, 900_000);
