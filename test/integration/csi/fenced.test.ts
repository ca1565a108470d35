// A mounted volume that another node takes, as after a lost node comes back: writes fail at once,
// the mount ends without waiting, and the other node's data stays as it is. Needs root, /dev/fuse
// and loop devices.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, open, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { LocalVolume } from "#test/support/local-volume.ts";

const SIZE_BYTES = 32 << 20;
const FILE_BYTES = 4 << 20;
/** The time allowed for the unmount, which is far less than the timeout of a request. */
const UNMOUNT_MS = 20_000;
const run = promisify(execFile);

let folder: string;
let mounted: string;
let volume: LocalVolume;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "fenced-"));
  mounted = join(folder, "mounted");
  await mkdir(mounted);
  volume = await LocalVolume.start({ folder, copies: 2, sizeBytes: SIZE_BYTES });
  await run("mkfs.ext4", ["-q", "-m", "0", volume.path]);
  await run("mount", [volume.path, mounted]);
}, 120_000);

afterAll(async () => {
  await volume?.stop();
  await rm(folder, { recursive: true });
}, 120_000);

async function writeSynced(name: string): Promise<void> {
  const file = await open(join(mounted, name), "w");
  try {
    await file.write(Buffer.alloc(FILE_BYTES, name));
    await file.sync();
  } finally {
    await file.close();
  }
}

it("ends without a trace", async () => {
  await writeSynced("durable");
  await writeFile(join(mounted, "late"), Buffer.alloc(FILE_BYTES, "late"));
  const other = await volume.openElsewhere();
  const before = await other.read(0, SIZE_BYTES);
  await expect(writeSynced("later")).rejects.toThrow(/EIO|EROFS/);
  await run("umount", [mounted], { timeout: UNMOUNT_MS });
  const after = await other.read(0, SIZE_BYTES);
  expect(Buffer.compare(before, after)).toBe(0);
  expect(Buffer.from(after).includes("durabledurable")).toBe(true);
  await other.close();
}, 120_000);
