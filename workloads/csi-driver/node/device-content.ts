// Finds out what a block device holds. Formatting is the one step that can lose data, so a device
// is blank only if blkid finds no signature, and both ends and samples in between are zeros.
//
// An interrupted mkfs leaves data without a signature. A marker that is written before mkfs and
// removed after it tells these remains from foreign data.
import { open, type FileHandle } from "node:fs/promises";

import { blockingCall } from "#workloads/platform/kernel/index.ts";

import { FileSystemError, run } from "./programs.ts";

/** The content of a device. `foreign` describes data that is not a supported file system. */
export type Content = "ext4" | "xfs" | "blank" | { readonly foreign: string };

const HEAD_BYTES = 4096;
const EDGE_BYTES = 1 << 20;
const SAMPLE_BYTES = 64 << 10;
const SAMPLES = 64;
const EXT_MAGIC = 0xef53;
const XFS_IN_PROGRESS_AT = 126;
const BLKID_NOTHING = 2;
const BLKID_AMBIVALENT = 8;
const MARKER = Buffer.from("csi.rawstor.io is formatting this volume\n");
/** Both mkfs programs clear up to 128 KiB at the end of a device. */
const MARKER_BEFORE_END = 256 << 10;

/** Determines the content of a device of `sizeBytes`. Rejects if a part cannot be read. */
export async function probe(device: string, sizeBytes: number): Promise<Content> {
  const known = fileSystemOf(await firstBytes(device));
  if (known !== undefined) return known === "unfinished" ? "blank" : known;
  const signature = await signatureOf(device);
  if (signature !== undefined) return { foreign: signature };
  // blkid also reports nothing when it cannot read, which these reads notice.
  return await withDevice(device, "r", async (file): Promise<Content> => {
    if (await hasMarker(file, sizeBytes)) return "blank";
    for (const [offset, length] of samplesOf(sizeBytes)) {
      const bytes = await readExactly(file, offset, length);
      if (!bytes.equals(Buffer.alloc(length))) return { foreign: "other data" };
    }
    return "blank";
  });
}

/** The first 4 KiB of a device, which hold the superblock. */
export function firstBytes(device: string): Promise<Buffer> {
  return withDevice(device, "r", (file) => readExactly(file, 0, HEAD_BYTES));
}

/** The file system whose superblock is in these first bytes; `unfinished` if mkfs did not end. */
export function fileSystemOf(head: Buffer): "ext4" | "xfs" | "unfinished" | undefined {
  if (head.toString("latin1", 0, 4) === "XFSB") {
    return head[XFS_IN_PROGRESS_AT] === 1 ? "unfinished" : "xfs";
  }
  // mkfs.ext4 writes the superblock last.
  return head.readUInt16LE(1024 + 56) === EXT_MAGIC ? "ext4" : undefined;
}

/** Runs `mkfs` on a blank device, so that the device still counts as blank if it is interrupted. */
export async function whileMarked(
  device: string,
  sizeBytes: number,
  mkfs: () => Promise<unknown>,
): Promise<void> {
  const write = async (file: FileHandle, bytes: Buffer): Promise<void> => {
    await blockingCall(() => file.write(bytes, 0, bytes.length, markerAt(sizeBytes)));
    await blockingCall(() => file.datasync());
  };
  await withDevice(device, "r+", (file) => write(file, MARKER));
  await mkfs();
  await withDevice(device, "r+", async (file) => {
    if (await hasMarker(file, sizeBytes)) await write(file, Buffer.alloc(MARKER.length));
  });
}

async function signatureOf(device: string): Promise<string | undefined> {
  const good = [0, BLKID_NOTHING, BLKID_AMBIVALENT];
  const { code, stdout } = await run("blkid", ["-p", "-o", "export", device], good);
  if (code === BLKID_AMBIVALENT) return "several signatures";
  const table = /^PTTYPE=(.+)$/m.exec(stdout)?.[1];
  const type = /^TYPE=(.+)$/m.exec(stdout)?.[1];
  return type ?? (table === undefined ? undefined : `a partition table (${table})`);
}

function samplesOf(sizeBytes: number): readonly (readonly [offset: number, length: number])[] {
  if (sizeBytes <= 2 * EDGE_BYTES + SAMPLES * SAMPLE_BYTES) return [[0, sizeBytes]];
  const step = Math.floor(sizeBytes / SAMPLES / SAMPLE_BYTES) * SAMPLE_BYTES;
  return [
    [0, EDGE_BYTES],
    [sizeBytes - EDGE_BYTES, EDGE_BYTES],
    ...Array.from({ length: SAMPLES }, (_, index) => [index * step, SAMPLE_BYTES] as const),
  ];
}

function markerAt(sizeBytes: number): number {
  return Math.max(0, sizeBytes - MARKER_BEFORE_END);
}

async function hasMarker(file: FileHandle, sizeBytes: number): Promise<boolean> {
  return MARKER.equals(await readExactly(file, markerAt(sizeBytes), MARKER.length));
}

async function readExactly(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  const { bytesRead } = await blockingCall(() => file.read(bytes, 0, length, offset));
  if (bytesRead === length) return bytes;
  const read = `${String(bytesRead)} of ${String(length)} bytes at offset ${String(offset)}`;
  throw new FileSystemError(`cannot tell what the volume holds: its device gave only ${read}`);
}

async function withDevice<T>(
  device: string,
  flags: "r" | "r+",
  use: (file: FileHandle) => Promise<T>,
): Promise<T> {
  const file = await blockingCall(() => open(device, flags));
  try {
    return await use(file);
  } finally {
    await blockingCall(() => file.close());
  }
}
