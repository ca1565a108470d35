// Makes file systems as large as their devices. XFS grows only while it is mounted. ext4 does so
// too, but a mounted one needs CAP_SYS_RESOURCE, which the containers of some hosts lack: there it
// grows before it is mounted.
import { mayUseReservedResources } from "#workloads/platform/kernel/index.ts";

import { notNow } from "../refusals.ts";
import { firstBytes } from "./device-content.ts";
import type { FileSystem } from "./file-system.ts";
import { run } from "./programs.ts";

/**
 * ext4 and XFS both omit a last group that is too small for its own tables. Those tables take less
 * than this size.
 */
const REST_BYTES_MAX = 8 << 20;
/** Sizes of claims are multiples of this. */
const STEP_BYTES = 1 << 20;
const SUPERBLOCK_AT = 1024;
const HAS_64_BITS = 0x80;

/** Computes the size of a file system from the first bytes of its device. */
export function fileSystemBytes(device: Buffer, type: FileSystem): number {
  if (type === "xfs") return device.readUInt32BE(4) * Number(device.readBigUInt64BE(8));
  const at = (offset: number): number => device.readUInt32LE(SUPERBLOCK_AT + offset);
  const high = (at(0x60) & HAS_64_BITS) === 0 ? 0 : at(0x150);
  return (high * 2 ** 32 + at(4)) * 2 ** (10 + at(24));
}

/** Whether a file system leaves enough of its device unused to be grown. */
export async function canGrow(
  device: string,
  deviceBytes: number,
  type: FileSystem,
): Promise<boolean> {
  const start = await firstBytes(device);
  const restBytes = deviceBytes - fileSystemBytes(start, type);
  if (restBytes > REST_BYTES_MAX) return true;
  return type === "ext4" && restBytes >= STEP_BYTES && takesSmallStep(start);
}

/**
 * Whether ext4 can use one more step: its last group has room for it, or its blocks have 1 KiB, so
 * that the tables of a new group are smaller than a step.
 */
function takesSmallStep(device: Buffer): boolean {
  const at = (offset: number): number => device.readUInt32LE(SUPERBLOCK_AT + offset);
  const blockBytes = 2 ** (10 + at(24));
  if (blockBytes === 1024) return true;
  const groupBytes = at(32) * blockBytes;
  const lastGroupBytes = fileSystemBytes(device, "ext4") % groupBytes;
  return lastGroupBytes > 0 && groupBytes - lastGroupBytes >= STEP_BYTES;
}

/** Whether this process may grow a file system of this type while it is mounted. */
export function growsMounted(type: FileSystem): boolean {
  return type === "xfs" || mayUseReservedResources();
}

/** Grows an ext4 file system that is not mounted. */
export async function growUnmounted(device: string): Promise<void> {
  // resize2fs requires a full check immediately before it runs.
  await run("e2fsck", ["-f", "-p", device], [0, 1]);
  await run("resize2fs", [device]);
}

/** Grows a mounted file system; throws FAILED_PRECONDITION where that is not allowed. */
export async function growMounted(
  device: string,
  mountPoint: string,
  type: FileSystem,
): Promise<void> {
  if (!growsMounted(type)) {
    throw notNow(
      "this node does not let containers grow a mounted ext4 (CAP_SYS_RESOURCE): " +
        "stop the pods that use the volume, and start them again once it is detached",
    );
  }
  if (type === "xfs") await run("xfs_growfs", [mountPoint]);
  else await run("resize2fs", [device]);
}
