// A mounted claim while everything below it is killed in turn: every write that was acknowledged is
// there afterwards, and none has failed.
import { open, readFile } from "node:fs/promises";

import { afterEach, expect, it } from "@jest/globals";

import { Controller, Node, VolumeCapability_AccessMode_Mode as Mode } from "#api/gen/csi_pb.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";

import { end, NodeOfTest } from "./driver-process.ts";

const BLOCK_BYTES = 4096;
const PATIENT = { timeoutMs: 120_000 };
let node: NodeOfTest | undefined;

afterEach(async () => {
  await node?.clear();
});

/** Writes and syncs numbered blocks one by one until `isDone`, and returns their count. */
async function write(path: string, isDone: () => boolean): Promise<number> {
  const file = await open(path, "w");
  try {
    let count = 0;
    for (; !isDone(); count += 1) {
      await file.write(Buffer.alloc(BLOCK_BYTES, `${String(count)} `));
      await file.datasync();
    }
    return count;
  } finally {
    await file.close();
  }
}

it("no write fails while driver, keeper and target are replaced", async () => {
  node = new NodeOfTest();
  const { folder, socket } = node;
  const target = await node.target();
  const keeper = await node.keeper();
  let driver = await node.driver();
  const address = { address: `unix:${socket}` };
  const volumeCapability = {
    accessMode: { mode: Mode.SINGLE_NODE_WRITER },
    accessType: { case: "mount" as const, value: { fsType: "ext4" } },
  };
  const controller = createGrpcClient(Controller, address);
  const made = await controller.createVolume(
    {
      name: "pvc-1",
      capacityRange: { requiredBytes: 64n << 20n },
      volumeCapabilities: [volumeCapability],
      parameters: { location: `ost://127.0.0.1:${String(target.port)}` },
    },
    PATIENT,
  );
  const volumeId = made.volume?.volumeId ?? "";
  const staged = { volumeId, stagingTargetPath: `${folder}/staged`, volumeCapability };
  const nodes = createGrpcClient(Node, address);
  await nodes.nodeStageVolume(staged, PATIENT);

  let isDone = false;
  const path = `${folder}/staged/log`;
  const writing = write(path, () => isDone);
  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    await end(driver, signal);
    driver = await node.driver();
  }
  await end(keeper, "SIGKILL");
  await node.keeper();
  target.kill("SIGKILL");
  await target.ended;
  await node.target(target.port);
  isDone = true;
  const count = await writing;
  expect(count).toBeGreaterThan(0);

  // Read from the target again, not from the page cache.
  await nodes.nodeUnstageVolume({ volumeId, stagingTargetPath: staged.stagingTargetPath }, PATIENT);
  await nodes.nodeStageVolume(staged, PATIENT);
  const found = await readFile(path);
  expect(found.length).toBe(count * BLOCK_BYTES);
  for (let at = 0; at < count; at += 1) {
    const block = found.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES);
    expect(block.equals(Buffer.alloc(BLOCK_BYTES, `${String(at)} `))).toBe(true);
  }
  await nodes.nodeUnstageVolume({ volumeId, stagingTargetPath: staged.stagingTargetPath }, PATIENT);
  for (const client of [controller, nodes]) client.close();
}, 300_000);
