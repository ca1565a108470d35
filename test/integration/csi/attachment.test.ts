// Serves an in-memory device as a block device of this machine. Tests the kernel's requests, and
// their results when the device fails, hangs or grows. Needs root, /dev/fuse and loop devices.
import { closeSync, constants } from "node:fs";
import { open } from "node:fs/promises";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { Attachment } from "#workloads/csi-driver/device/attachment.ts";
import { FuseServer } from "#workloads/csi-driver/device/fuse-server.ts";
import {
  mountFuse,
  openFuse,
  openServedFile,
  Readiness,
} from "#workloads/platform/kernel/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { MemoryDevice } from "./memory-device.ts";

const MIB = 1 << 20;

let device: MemoryDevice;
let readiness: Readiness;
let attachment: Attachment;

beforeEach(async () => {
  device = new MemoryDevice(4 * MIB);
  readiness = new Readiness();
  const options = { readiness, log: silentLogger, requestMs: 500 };
  attachment = await Attachment.create(device, `test-${String(process.pid)}`, options);
});

afterEach(async () => {
  await attachment.detach();
  await readiness.close();
});

/** Direct I/O needs page-aligned memory, which large buffers have. */
async function withDisk<T>(
  use: (disk: Awaited<ReturnType<typeof open>>) => Promise<T>,
): Promise<T> {
  const disk = await open(attachment.path, constants.O_RDWR);
  try {
    return await use(disk);
  } finally {
    await disk.close();
  }
}

// A child process closes its copy of the served file while its parent, the server, waits for it.
it("closing a served file does not wait for its server", async () => {
  const served = new MemoryDevice(MIB);
  const fuse = openFuse();
  const mounted = await mountFuse(fuse, "closing");
  const server = new FuseServer({
    readiness,
    log: silentLogger,
    requestMs: 500,
    fuse,
    device: served,
  });
  await (await openServedFile(mounted)).close();
  await server.stop();
  closeSync(fuse);
  closeSync(mounted);
  expect(served.calls).not.toContain("flush");
});

describe("a block device", () => {
  it("reads what was written, and syncs down to the device", async () => {
    const data = Buffer.alloc(3 * MIB, "rawstor ");
    await withDisk(async (disk) => {
      await disk.write(data, 0, data.length, 4096);
      await disk.sync();
      const back = Buffer.alloc(data.length);
      await disk.read(back, 0, back.length, 4096);
      expect(back.equals(data)).toBe(true);
    });
    expect(device.bytes.subarray(4096, 4096 + data.length).equals(data)).toBe(true);
    expect(device.calls).toContain("flush");
  });

  it("is as large as the device, also after it has grown", async () => {
    const grown = 8 * MIB;
    device.resize(grown);
    expect(await attachment.grow()).toBe(grown);
    await withDisk(async (disk) => {
      const { bytesWritten } = await disk.write(Buffer.alloc(4096, 7), 0, 4096, grown - 4096);
      expect(bytesWritten).toBe(4096);
      await disk.sync();
    });
    expect(device.bytes.at(-1)).toBe(7);
  });

  it("fails a write that takes too long, and every one after it", async () => {
    let release = (): void => undefined;
    device.gate = new Promise((resolve) => (release = resolve));
    const write = () =>
      withDisk(async (disk) => {
        await disk.write(Buffer.alloc(4096, 1), 0, 4096, 0);
        await disk.sync();
      });
    await expect(write()).rejects.toMatchObject({ code: "EIO" });
    release();
    await expect(write()).rejects.toMatchObject({ code: "EIO" });
    expect(attachment.failure).toContain("took longer");
  });
});
