// Runs inside the guest and calls the driver as the kubelet does. It prints one line for each step
// that has passed, and ends at the first failure.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { open, readFile, statfs, writeFile } from "node:fs/promises";
import { release } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { create } from "@bufbuild/protobuf";

import {
  Node,
  VolumeCapability_AccessMode_Mode as Mode,
  VolumeCapabilitySchema,
} from "#api/gen/csi_pb.ts";
import { publishedVolumes } from "#workloads/csi-driver/controller/published.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";
import { checkKernel, isLinuxAtLeast } from "#workloads/platform/kernel/index.ts";

import { KUBELET, MAP_ID, SOCKET, startDriver, startNode, stop, TARGET } from "./guest-node.ts";

const MIB = 1 << 20;
const RECORD_BYTES = 4096;
const PATIENT = { timeoutMs: 240_000 };
const VOLUME = "default/data";
const STAGED = join(KUBELET, "staged");
const LOG = join(STAGED, "log");
const run = promisify(execFile);

const maps = await startNode(64 * MIB);
let driver = await startDriver();
let node = createGrpcClient(Node, { address: `unix:${SOCKET}` });

function passed(step: string): void {
  process.stdout.write(`passed: ${step}\n`);
}

function stageRequest(type: string, volumeId = VOLUME, stagingTargetPath = STAGED) {
  const volumeCapability = create(VolumeCapabilitySchema, {
    accessMode: { mode: Mode.SINGLE_NODE_WRITER },
    accessType:
      type === "block" ? { case: "block", value: {} } : { case: "mount", value: { fsType: type } },
  });
  const volumeContext: Record<string, string> = volumeId === VOLUME ? { volumeId: MAP_ID } : {};
  return { volumeId, stagingTargetPath, volumeCapability, volumeContext };
}

async function stage(type: string): Promise<void> {
  await node.nodeStageVolume(stageRequest(type), PATIENT);
}

async function unstage(): Promise<void> {
  await node.nodeUnstageVolume({ volumeId: VOLUME, stagingTargetPath: STAGED }, PATIENT);
}

async function grow(mib: number, volumePath = STAGED): Promise<void> {
  await maps.change(MAP_ID, { kind: "grow", toBytes: mib * MIB });
  const capacityRange = { requiredBytes: BigInt(mib * MIB) };
  await node.nodeExpandVolume({ volumeId: VOLUME, volumePath, capacityRange }, PATIENT);
}

async function replaceDriver(signal: NodeJS.Signals): Promise<void> {
  node.close();
  assert.equal(await stop(driver, signal), signal === "SIGTERM" ? 0 : null);
  driver = await startDriver();
  node = createGrpcClient(Node, { address: `unix:${SOCKET}` });
}

/** What was synced to the log of the present file system. */
let records: Buffer[] = [];

/** Appends and syncs records until `action` has ended; rejects if either fails. */
async function whileWriting(action: () => Promise<void>): Promise<void> {
  const file = await open(LOG, "a");
  const append = async (): Promise<void> => {
    const record = Buffer.alloc(RECORD_BYTES, `${String(records.length)} `);
    await file.write(record);
    await file.datasync();
    records.push(record);
  };
  let isDone = false;
  const write = async (): Promise<void> => {
    while (!isDone) await append();
    await append();
  };
  await append();
  const ends = await Promise.allSettled([write(), action().finally(() => (isDone = true))]);
  await file.close();
  for (const end of ends) if (end.status === "rejected") throw end.reason;
}

/** Reads from the target, not from the page cache. */
async function verify(type: string): Promise<void> {
  await unstage();
  await stage(type);
  const synced = Buffer.concat(records);
  assert.ok((await readFile(LOG)).subarray(0, synced.length).equals(synced), "the log differs");
}

async function fileSystem(type: string, grownMib: number): Promise<void> {
  records = [];
  await stage(type);
  passed(`${type} is formatted and mounted`);
  await whileWriting(() => grow(grownMib));
  const { blocks, bsize } = await statfs(STAGED);
  assert.ok(blocks * bsize > 0.8 * grownMib * MIB, `only ${String(blocks * bsize)} bytes`);
  passed(`${type} grows under load`);
  await whileWriting(() => replaceDriver("SIGTERM"));
  await verify(type);
  passed(`${type} loses no write while the driver is replaced`);
}

async function crash(): Promise<void> {
  const writing = whileWriting(() => replaceDriver("SIGKILL"));
  if (isLinuxAtLeast(6, 9)) await writing;
  else {
    await assert.rejects(writing, /EIO|EROFS/);
    await assert.rejects(unstage(), /cached writes may be lost/);
  }
  await verify("ext4");
  passed("synced writes survive a crash of the driver");
}

/** Leaves the volume blank. */
async function blockDevice(mib: number): Promise<void> {
  const targetPath = join(KUBELET, "device");
  await stage("block");
  await node.nodePublishVolume({ ...stageRequest("block"), targetPath }, PATIENT);
  await grow(mib, targetPath);
  assert.equal(Number((await run("blockdev", ["--getsize64", targetPath])).stdout), mib * MIB);
  await run("blkdiscard", ["--force", targetPath]);
  await node.nodeUnpublishVolume({ volumeId: VOLUME, targetPath }, PATIENT);
  await unstage();
  passed("a block device grows and is discarded");
}

async function eightAtOnce(): Promise<void> {
  const parameters = { location: `ost://${TARGET}` };
  const use = async (name: string): Promise<void> => {
    const { volumeId } = await publishedVolumes().create({ name, sizeBytes: 2 * MIB, parameters });
    const request = stageRequest("ext4", volumeId, join(KUBELET, name));
    await node.nodeStageVolume(request, PATIENT);
    await writeFile(join(KUBELET, name, "file"), name);
    await node.nodeUnstageVolume(request, PATIENT);
  };
  await Promise.all(Array.from({ length: 8 }, (_, index) => use(`claim-${String(index)}`)));
  passed("eight volumes are mounted and unmounted at once");
}

// With an old version number, the check asks the kernel for each feature.
await checkKernel("4.18.0");
passed(`Linux ${release()} has the needed features`);
await fileSystem("ext4", 192);
await crash();
await unstage();
await blockDevice(320);
await fileSystem("xfs", 640);
await unstage();
await eightAtOnce();
process.exit(0);
