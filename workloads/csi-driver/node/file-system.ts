// File systems on block devices: which one is there, making and checking one. Formatting is the one
// step that can lose data, so it happens on blank devices only, and anything that is neither blank
// nor the wanted file system is refused by name.
import { execFile } from "node:child_process";
import { open } from "node:fs/promises";

import { whenSpawnIsSafe } from "../device/spawn-gate.ts";

/** What can be asked for. */
export const FILE_SYSTEMS = ["ext4", "xfs"] as const;
/** One of them. */
export type FileSystem = (typeof FILE_SYSTEMS)[number];

/** `unknown` holds something that is no file system of ours. */
export type Content = FileSystem | "blank" | "unknown";

const PROBED_BYTES = 128 * 1024;
const FORMAT_MS = 10 * 60_000;

/** A program of a file system failed, with its words. */
export class FileSystemError extends Error {
  override readonly name = "FileSystemError";
}

/** What a device holds, from its first 128 KiB. */
export async function probe(device: string): Promise<Content> {
  return contentOf(await firstBytes(device));
}

/** The first 128 KiB of a device, or all of a smaller one. */
export async function firstBytes(device: string): Promise<Buffer> {
  const file = await open(device, "r");
  try {
    const bytes = Buffer.alloc(PROBED_BYTES);
    const { bytesRead } = await file.read(bytes, 0, PROBED_BYTES, 0);
    return bytes.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/** What a device that begins with these bytes holds. */
export function contentOf(bytes: Buffer): Content {
  if (bytes.length >= 1024 + 58 && bytes.readUInt16LE(1024 + 56) === EXT_MAGIC) return "ext4";
  // sb_inprogress is set until mkfs.xfs has ended.
  if (bytes.toString("latin1", 0, 4) === "XFSB") return bytes[126] === 1 ? "blank" : "xfs";
  // mkfs.ext4 writes the first block last: it is blank until the file system is whole.
  const isBlank = bytes.subarray(0, 4096).every((byte) => byte === 0);
  const isBtrfs = bytes.toString("latin1", BTRFS_AT, BTRFS_AT + 8) === "_BHRfS_M";
  return isBlank && !isBtrfs ? "blank" : "unknown";
}
const EXT_MAGIC = 0xef53;
const BTRFS_AT = 64 * 1024 + 64;

/** Makes a file system on a blank device. */
export async function format(device: string, type: FileSystem): Promise<void> {
  if (type === "xfs") await run("mkfs.xfs", ["-q", "-f", "-K", device]);
  else await run("mkfs.ext4", ["-q", "-F", "-m", "0", "-E", "nodiscard", device]);
}

/** Mends what a crash may leave. Rejects if a person has to look at it. */
export async function checkFileSystem(device: string, type: FileSystem): Promise<void> {
  // Mounting XFS replays its log, which is all that is done without a person.
  if (type === "ext4") await run("e2fsck", ["-p", device], [0, 1]);
}

/** Runs a program of a file system. Rejects with its words unless its exit code is good. */
export function run(
  program: string,
  args: readonly string[],
  good: readonly number[] = [0],
): Promise<void> {
  return whenSpawnIsSafe(() => runNow(program, args, good));
}

function runNow(program: string, args: readonly string[], good: readonly number[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { timeout: FORMAT_MS, env: { PATH: "/usr/sbin:/sbin:/usr/bin:/bin" } };
    execFile(program, args, options, (cause, stdout, stderr) => {
      const code = cause === null ? 0 : cause.code;
      if (typeof code === "number" && good.includes(code)) resolve();
      else if (code === "ENOENT") reject(new FileSystemError(`${program} is not in this image`));
      else
        reject(new FileSystemError(`${program}: ${`${stderr}${stdout}`.trim() || String(cause)}`));
    });
  });
}
