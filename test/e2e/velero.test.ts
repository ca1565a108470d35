// The real Velero, installed by the guide's commands. Its data mover backs up a claim that is in
// use into an S3 server, and restores it after its namespace has been deleted.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { buildVelero, VELERO_PLUGIN_IMAGE } from "#hack/cluster/build/velero.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { deploySnapshots, removeSnapshots } from "#hack/scripts/deploy/snapshots.ts";

import { BUCKET_KEYS, serveBucket, type BackupBucket } from "./support/backup-bucket.ts";
import { installDriver } from "./support/driver.ts";
import { eventually, type Kube } from "./support/kube.ts";
import { openGuide } from "./support/runbook.ts";
import {
  EVERY_MINUTE,
  startUser,
  waitScheduled,
  waitStarted,
} from "./support/snapshot-schedule.ts";
import { addTargets, removeTargets, wholeVolume, type TargetDisk } from "./support/targets.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

const WAIT_MS = 180_000;
const CLAIM = "data-shop-0";
const CLASS = "rawstor-backup";
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  return { name: `velero-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-1" };
});

let world: World;
let system: Kube;
let bucket: BackupBucket;
let scratch: string;
let checksums: string;

const say = (line: string): void => void process.stderr.write(`velero: ${line}\n`);

beforeAll(async () => {
  const { folder, archive } = await buildVelero(hostRunner, say);
  process.env["PATH"] = `${folder}${delimiter}${process.env["PATH"] ?? ""}`;
  world = await openWorld("e2e-velero");
  system = world.kube.in("velero");
  scratch = await mkdtemp(join(tmpdir(), "velero-"));
  bucket = await serveBucket(hostAddress(world));
  await world.cluster.loadImages([archive]);
  await deploySnapshots(world.cluster, say);
  await installDriver(world.cluster, say);
  await addTargets(world.kube, DISKS);
  const head = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: CLASS } };
  const parameters = { copies: "1" };
  await world.kube.apply(JSON.stringify({ ...head, provisioner: "csi.rawstor.io", parameters }));
}, 3_600_000);

afterAll(async () => {
  await world.kube.run("delete", "statefulsets,pvc,volumesnapshots", "--all", "--timeout=120s");
  await velero("uninstall", "--force");
  await world.kube.run("delete", "storageclass", CLASS);
  await removeTargets(world, DISKS);
  await removeSnapshots(world.cluster);
  await bucket.close();
  await rm(scratch, { recursive: true });
  await world.dispose();
}, 600_000);

async function velero(...args: readonly string[]): Promise<string> {
  const env = { KUBECONFIG: world.cluster.kubeconfigPath, PATH: process.env["PATH"] ?? "" };
  return (await check(hostRunner, ["velero", ...args], { env, timeoutMs: WAIT_MS })).stdout;
}

/** Runs a backup or restore to its end, and checks its phase. */
async function expectCompleted(kind: "backup" | "restore", ...flags: readonly string[]) {
  await velero(kind, "create", "shop-1", ...flags, "--wait");
  const { status } = (await system.get(`${kind}s.velero.io`, "shop-1")) ?? {};
  if (status?.["phase"] !== "Completed") say(await velero(kind, "describe", "shop-1", "--details"));
  expect(status).toMatchObject({ phase: "Completed" });
}

/** The checksum, owner and time of every file. */
async function readChecksums(): Promise<string> {
  const script = "cd /data/files; sha256sum *; stat -c '%n %u %Y' *";
  return await world.kube.run("exec", "shop-0", "--", "sh", "-ec", script);
}

it("is installed by the guide's commands", async () => {
  const credentials = join(scratch, "credentials");
  const keys = Object.entries(BUCKET_KEYS).map(([key, value]) => `${key.toLowerCase()}=${value}`);
  await writeFile(credentials, ["[default]", ...keys, ""].join("\n"));
  const location = `region=local,s3ForcePathStyle=true,s3Url=${bucket.s3.endpoint}`;
  const guide = await openGuide("snapshots", world.cluster);
  await guide.run("kubectl create namespace velero", {
    PROVIDER: "aws",
    // The placeholder PLUGIN-IMAGE counts as two.
    PLUGIN: VELERO_PLUGIN_IMAGE.slice(0, VELERO_PLUGIN_IMAGE.lastIndexOf("-")),
    IMAGE: VELERO_PLUGIN_IMAGE.slice(VELERO_PLUGIN_IMAGE.lastIndexOf("-") + 1),
    BUCKET: `${bucket.s3.bucket} --backup-location-config ${location}`,
    CREDENTIALS: credentials,
  });
  const fill = "for n in 1 2 3; do head -c 3000000 /dev/urandom > /data/files/$n; done";
  await startUser(world.kube, "shop", `mkdir /data/files && ${fill}`, EVERY_MINUTE);
  checksums = await readChecksums();
  await system.run("rollout", "status", "daemonset/node-agent", "--timeout=180s");
  const isAvailable = "--for=jsonpath={.status.phase}=Available";
  await system.run("wait", "backupstoragelocation/default", isAvailable, "--timeout=120s");
  const stringData = { "repository-password": "only-for-this-test" };
  await system.patch("secret", "velero-repo-credentials", { stringData });
}, 600_000);

it("backs up a claim that has scheduled snapshots", async () => {
  await waitScheduled(world.kube, CLAIM);
  await expectCompleted(
    "backup",
    ...["--include-namespaces", world.kube.namespace, "--snapshot-move-data"],
    ...["--exclude-resources", "rawstorvolumes.rawstor.io"],
  );
}, 600_000);

it("restores the files from the bucket alone", async () => {
  await world.kube.run("delete", "namespace", world.kube.namespace, "--timeout=180s");
  await eventually("all volumes to be deleted", WAIT_MS, async () => {
    return (await system.list("rawstormaps")).length === 0 || undefined;
  });
  await expectCompleted("restore", "--from-backup", "shop-1");
  await waitStarted(world.kube, "shop");
  expect(await readChecksums()).toBe(checksums);
}, 600_000);

it("returns a restored RawstorVolume to its claim, whose schedule goes on", async () => {
  const [volume, ...others] = await system.list("rawstorvolumes");
  expect(others).toEqual([]);
  await system.run("delete", "rawstorvolume", String(volume?.metadata.name));
  await wholeVolume(world.kube, String(volume?.metadata.name), WAIT_MS);
  await waitScheduled(world.kube, CLAIM);
  expect(await readChecksums()).toBe(checksums);
}, 600_000);
