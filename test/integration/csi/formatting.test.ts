// Tests which volumes are formatted, which are refused, and how they are mounted. Needs root,
// /dev/fuse and loop devices.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { Attachment } from "#workloads/csi-driver/device/attachment.ts";
import { probe, whileMarked } from "#workloads/csi-driver/node/device-content.ts";
import type { FileSystem } from "#workloads/csi-driver/node/file-system.ts";
import { mountVolume, unmountVolume } from "#workloads/csi-driver/node/mount-volume.ts";
import { bindMount, Readiness, unmount } from "#workloads/platform/kernel/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { MemoryDevice } from "./memory-device.ts";

const MIB = 1 << 20;
const SIZE = 16 * MIB;
const options = { readiness: new Readiness(), log: silentLogger };

let folder: string;
let attached: (readonly [Attachment, target: string])[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "formatting-"));
  attached = [];
});

afterEach(async () => {
  await Promise.all(
    attached.map(async ([attachment, target]) => {
      await unmountVolume(attachment, target);
      await attachment.detach();
    }),
  );
  await rm(folder, { recursive: true });
});

async function attach(device: MemoryDevice): Promise<readonly [Attachment, target: string]> {
  const attachment = await Attachment.create(device, `test-${String(process.pid)}`, options);
  const entry = [attachment, join(folder, String(attached.length))] as const;
  attached.push(entry);
  return entry;
}

async function mount(
  device: MemoryDevice,
  flags: readonly string[] = [],
  type: FileSystem = "ext4",
): Promise<string> {
  const [attachment, target] = await attach(device);
  await mountVolume(attachment, target, { kind: "mount", type, flags, isExclusive: false });
  return target;
}

it.each([
  { name: "data behind 4 KiB of zeros", at: 4096, text: "x", found: "other data" },
  { name: "data in the middle", at: SIZE / 2, text: "x", found: "other data" },
  { name: "data at the end", at: SIZE - 1, text: "x", found: "other data" },
  { name: "an ISO image", at: 32_768, text: "\x01CD001\x01", found: "iso9660" },
])("a volume with $name is refused and stays as it is", async ({ at, text, found }) => {
  const device = new MemoryDevice(SIZE);
  device.bytes.write(text, at, "latin1");
  await expect(mount(device)).rejects.toThrow(`holds ${found}, not ext4`);
  expect(device.calls.filter((call) => call.startsWith("write"))).toEqual([]);
});

it("a read-only mount does not format a blank volume", async () => {
  const device = new MemoryDevice(SIZE);
  await expect(mount(device, ["ro"])).rejects.toThrow("a read-only mount does not format");
  expect(device.calls.filter((call) => call.startsWith("write"))).toEqual([]);
});

it.each([0, SIZE / 2])("a device that ends after %d bytes is not called blank", async (bytes) => {
  const path = join(folder, "short");
  await writeFile(path, Buffer.alloc(bytes));
  await expect(probe(path, SIZE)).rejects.toThrow("cannot tell what the volume holds");
});

it("the remains of an interrupted mkfs are formatted again, those of a finished one are not", async () => {
  const path = join(folder, "image");
  await writeFile(path, Buffer.alloc(SIZE));
  const mkfsWithoutSuperblock = async (): Promise<void> => {
    await promisify(execFile)("mkfs.ext4", ["-q", "-F", "-E", "nodiscard", path]);
    await writeFile(path, Buffer.alloc(2048), { flag: "r+" });
  };
  const interrupted = whileMarked(path, SIZE, async () => {
    await mkfsWithoutSuperblock();
    throw new Error("killed");
  });
  await expect(interrupted).rejects.toThrow("killed");
  expect(await probe(path, SIZE)).toBe("blank");
  await whileMarked(path, SIZE, mkfsWithoutSuperblock);
  expect(await probe(path, SIZE)).toEqual({ foreign: "other data" });
});

it("XFS has only features that Linux 5.8 knows", async () => {
  const device = new MemoryDevice(300 * MIB);
  await mount(device, [], "xfs");
  // Read-only compatible: finobt, rmapbt, reflink. Incompatible: ftype, sparse inodes, meta_uuid.
  const unknown = [212, 216].map((at) => device.bytes.readUInt32BE(at) & ~0b111);
  expect([device.bytes.toString("latin1", 0, 4), ...unknown]).toEqual(["XFSB", 0, 0]);
});

it("a read-only bind mount keeps nosuid, nodev and noexec", async () => {
  const staged = await mount(new MemoryDevice(SIZE), ["defaults,_netdev", "nosuid,nodev,noexec"]);
  const target = join(folder, "published");
  await mkdir(target);
  await bindMount(staged, target, { readOnly: true });
  const table = await readFile("/proc/self/mounts", "utf8");
  await unmount(target);
  expect(table).toContain(`${target} ext4 ro,nosuid,nodev,noexec`);
});

it("eight volumes are mounted at once, with a pool of four threads", async () => {
  const targets = await Promise.all(Array.from({ length: 8 }, () => mount(new MemoryDevice(SIZE))));
  const table = await readFile("/proc/self/mounts", "utf8");
  expect(targets.filter((target) => table.includes(`${target} ext4 rw`))).toHaveLength(8);
});
