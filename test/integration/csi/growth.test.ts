// A volume that was made larger, mounted and not: its file system follows, and a node that may not
// grow it while it is mounted says so instead of keeping the pod waiting. Needs root, /dev/fuse and
// loop devices.
import { mkdtemp, readFile, rm, statfs, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";

import {
  NodeExpandVolumeRequestSchema,
  NodeStageVolumeRequestSchema,
  NodeUnstageVolumeRequestSchema,
  VolumeCapability_AccessMode_Mode as Mode,
} from "#api/gen/csi_pb.ts";
import { KeeperClient } from "#workloads/csi-driver/keeper/client.ts";
import { startKeeper, type RunningKeeper } from "#workloads/csi-driver/keeper/keeper.ts";
import { nodeService } from "#workloads/csi-driver/node/service.ts";
import { NodeVolumes } from "#workloads/csi-driver/node/volumes.ts";
import { mayUseReservedResources } from "#workloads/platform/kernel/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { MemoryDevice } from "./memory-device.ts";

const MIB = 1 << 20;
const context = {} as never;

let folder: string;
let device: MemoryDevice;
let keeper: RunningKeeper;
let volumes: NodeVolumes;
let service: ReturnType<typeof nodeService>;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "growth-"));
  const socket = join(folder, "keeper.sock");
  keeper = await startKeeper({ socket, absenceMs: 60_000, log: silentLogger });
  volumes = new NodeVolumes({
    keeper: new KeeperClient(socket),
    open: () => Promise.resolve(device),
    log: silentLogger,
  });
  service = nodeService({ nodeName: "node-1", volumes, serial: new KeyedSerialQueue() });
});

afterEach(async () => {
  await unstage();
  await volumes.leave();
  await keeper.close();
  await rm(folder, { recursive: true });
});

async function stage(fsType: string): Promise<string> {
  const stagingTargetPath = join(folder, "staged");
  const volumeCapability = {
    accessMode: { mode: Mode.SINGLE_NODE_WRITER },
    accessType: { case: "mount" as const, value: { fsType } },
  };
  const request = { volumeId: "shop/data", stagingTargetPath, volumeCapability };
  await service.nodeStageVolume?.(create(NodeStageVolumeRequestSchema, request), context);
  return stagingTargetPath;
}

async function unstage(): Promise<void> {
  const request = { volumeId: "shop/data", stagingTargetPath: join(folder, "staged") };
  await service.nodeUnstageVolume?.(create(NodeUnstageVolumeRequestSchema, request), context);
}

async function expand(volumePath: string, requiredMib: number): Promise<number> {
  const capacityRange = { requiredBytes: BigInt(requiredMib * MIB) };
  const request = { volumeId: "shop/data", volumePath, capacityRange };
  const call = service.nodeExpandVolume;
  return Number(
    (await call?.(create(NodeExpandVolumeRequestSchema, request), context))?.capacityBytes,
  );
}

async function mibOf(path: string): Promise<number> {
  const { blocks, bsize } = await statfs(path);
  return (blocks * bsize) / MIB;
}

describe("a file system", () => {
  it.each([
    { type: "ext4", mib: 64 },
    { type: "xfs", mib: 320 },
  ])("of $type grows when it is mounted again, and keeps its files", async ({ type, mib }) => {
    device = new MemoryDevice(mib * MIB);
    const path = await stage(type);
    await writeFile(join(path, "file"), "kept");
    await unstage();
    device.resize(2 * mib * MIB);
    await stage(type);
    expect(await mibOf(path)).toBeGreaterThan(1.5 * mib);
    expect(await readFile(join(path, "file"), "utf8")).toBe("kept");
    expect(await expand(path, 2 * mib)).toBe(2 * mib * MIB);
  });

  it("of XFS grows while it is mounted", async () => {
    device = new MemoryDevice(320 * MIB);
    const path = await stage("xfs");
    device.resize(640 * MIB);
    expect(await expand(path, 640)).toBe(640 * MIB);
    expect(await mibOf(path)).toBeGreaterThan(500);
  });

  it("of ext4 grows while it is mounted where the kernel lets it", async () => {
    device = new MemoryDevice(64 * MIB);
    const path = await stage("ext4");
    device.resize(128 * MIB);
    if (mayUseReservedResources()) {
      await expand(path, 128);
      expect(await mibOf(path)).toBeGreaterThan(100);
    } else {
      await expect(expand(path, 128)).rejects.toThrow("start them again");
    }
  });

  it("is not called grown before its volume is", async () => {
    device = new MemoryDevice(64 * MIB);
    const path = await stage("ext4");
    await expect(expand(path, 128)).rejects.toThrow("67108864 bytes so far");
  });
});
