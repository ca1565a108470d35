// An encrypted volume as a mounted file system and as a block device, also with limits, over a real
// mds and target. Needs root, /dev/fuse and loop devices.
import { execFile } from "node:child_process";
import { closeSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { promisify } from "node:util";

import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import * as csi from "#api/gen/csi_pb.ts";
import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";
import { ID, startVolumeBed, type VolumeBed } from "#test/conformance/mds/volume-bed.ts";
import { ensureFio, FIO } from "#test/support/fio.ts";
import { KeeperClient } from "#workloads/csi-driver/keeper/client.ts";
import { startKeeper, type RunningKeeper } from "#workloads/csi-driver/keeper/keeper.ts";
import { nodeService } from "#workloads/csi-driver/node/service.ts";
import { unstage } from "#workloads/csi-driver/node/staging.ts";
import { NodeVolumes } from "#workloads/csi-driver/node/volumes.ts";
import { isAnswering } from "#workloads/csi-driver/node/write-back.ts";
import { openSource } from "#workloads/csi-driver/source.ts";
import { status, type ServerContext } from "#workloads/platform/grpc/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";
import { NodeAttachments } from "#workloads/rawstor/index.ts";

jest.setTimeout(120_000);

const volumeId = "shop/data";
const SECRETS = { key: "open sesame" };
const run = promisify(execFile);

let bed: VolumeBed;
let keeper: RunningKeeper;
let volumes: NodeVolumes;
let lines: Parameters<typeof memoryLogger>[0];

const pathOf = (name: string): string => join(bed.folder, name);

async function startDriver(): Promise<void> {
  const mds = { mds: bed.mds, node: "node-1" };
  volumes = new NodeVolumes({
    keeper: new KeeperClient(pathOf("keeper.sock")),
    open: (id, context, attach, keys = {}) => openSource(id, context, { ...mds, attach, keys }),
    attachments: new NodeAttachments(mds),
    log: memoryLogger(lines),
    storeFile: pathOf("volumes.json"),
  });
  await volumes.restore();
}

async function stage(secrets: Record<string, string>, type: "mount" | "block"): Promise<void> {
  const request = create(csi.NodeStageVolumeRequestSchema, {
    volumeId,
    volumeContext: { volumeId: ID },
    stagingTargetPath: pathOf("globalmount"),
    volumeCapability: {
      accessMode: { mode: csi.VolumeCapability_AccessMode_Mode.SINGLE_NODE_WRITER },
      accessType: { case: type, value: {} },
    },
    secrets,
  });
  const service = nodeService({ nodeName: "node-1", volumes, serial: new KeyedSerialQueue() });
  await service.nodeStageVolume?.(request, {} as ServerContext);
}

async function served() {
  const found = await volumes.find(volumeId);
  if (found?.kind !== "served") throw new Error(`the volume is ${String(found?.kind)}`);
  return found;
}

beforeEach(async () => {
  lines = [];
  bed = await startVolumeBed(1, 32 << 20);
  bed.store.map = { ...bed.store.map, spec: { ...bed.spec(), encryption: NEW_ENCRYPTION } };
  const socket = pathOf("keeper.sock");
  keeper = await startKeeper({ socket, absenceMs: 600_000, log: memoryLogger(lines) });
  await startDriver();
});

afterEach(async () => {
  await unstage(volumes, volumeId, pathOf("globalmount"));
  await volumes.leave();
  await keeper.close();
  await bed.stop();
});

it("a mount outlives its driver without the Secret, and no key reaches a file or log", async () => {
  await stage(SECRETS, "mount");
  const { held, attachment } = await served();
  await volumes.leave();
  closeSync(attachment.fuse);
  await startDriver();
  await served();
  const file = join(pathOf("globalmount"), "file");
  await writeFile(file, "kept", { flush: true });
  const told = (await readFile(pathOf("volumes.json"), "utf8")) + JSON.stringify(lines);
  expect(told).toContain(held.path);
  expect(told).not.toContain(held.dataKey ?? "");
  expect(told).not.toContain("sesame");

  await unstage(volumes, volumeId, pathOf("globalmount"));
  const refused = { status: status.FAILED_PRECONDITION };
  await expect(stage({ key: "other" }, "mount")).rejects.toMatchObject(refused);
  await expect(stage({}, "mount")).rejects.toThrow("nodeStageSecretRef");
  expect(bed.spec().attachment).toBeUndefined();
  await stage({ key: "open sesame\r\n" }, "mount");
  expect(await readFile(file, "utf8")).toBe("kept");
});

it("the block device has 4 KiB sectors, and takes buffers that do not begin a page", async () => {
  await ensureFio("verifies an encrypted volume");
  await stage(SECRETS, "block");
  const { path } = (await served()).held;
  const sector = await readFile(`/sys/block/${basename(path)}/queue/logical_block_size`, "utf8");
  expect(sector.trim()).toBe("4096");
  const job = ["--name=verify", `--filename=${path}`, "--rw=randwrite", "--bs=2M", "--direct=1"];
  const verify = ["--verify=crc32c", "--verify_fatal=1", "--verify_state_save=0"];
  // Older kernels want the memory of direct I/O aligned like the sectors.
  const align = await readFile(`/sys/block/${basename(path)}/queue/dma_alignment`, "utf8").then(
    (mask) => Number(mask) + 1,
    () => 4096,
  );
  await run(FIO, [...job, ...verify, `--iomem_align=${Math.max(512, align)}`]);
});

it("requests that wait for a limit hold up neither a probe nor the driver's exit", async () => {
  await stage(SECRETS, "block");
  const before = await served();
  await bed.store.change(ID, { kind: "qos", qos: { bytesPerSecond: 4096 } });
  await before.device.resized();
  // At this rate, the second read waits for more than an hour.
  const backlog = () => Promise.all([0, 1].map(() => before.device.read(0, 16 << 20)));
  const first = backlog();
  expect(await isAnswering(before, 60_000)).toBe(true);
  await first;
  const second = backlog();
  volumes.endLimits();
  await second;
});
