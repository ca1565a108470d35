// Whether the mount of a volume works. It can fail in the client library, in the block device, and
// in the file system, which gives up after errors that the layers below survive.
import { stat } from "node:fs/promises";

import { blockingCall, hasExt4ShutDown } from "#workloads/platform/kernel/index.ts";

import type { Attachment } from "../device/attachment.ts";
import type { MountPoint } from "./mount-table.ts";
import type { VolumeDevice } from "./source-ports.ts";

/** The health of a mount. The state `failed` lasts until the volume is staged again. */
export type MountHealth =
  | { readonly kind: "serving" }
  | { readonly kind: "waiting"; readonly reason: string }
  | { readonly kind: "failed"; readonly reason: string; readonly hasLostWrites?: boolean };

const SHUT_DOWN = "the file system has shut down after an error";

/** Why the client or the block device has failed. The kernel does not remember either. */
export function deviceFailure(parts: {
  readonly device: VolumeDevice;
  readonly attachment: Attachment;
}): string | undefined {
  const { health } = parts.device;
  return health?.kind === "failed" ? health.reason : parts.attachment.failure;
}

/**
 * Checks the health without waiting for the volume's I/O. The check keeps the mount busy for a
 * moment.
 */
export async function observeHealth(
  parts: {
    readonly device: VolumeDevice;
    readonly attachment: Attachment;
  },
  mounts: readonly MountPoint[],
): Promise<MountHealth> {
  const { device, attachment } = parts;
  const { health } = device;
  if (health?.kind === "failed") {
    const hasLostWrites = health.code === "RAWSTOR_IN_DOUBT";
    return { kind: "failed", reason: health.reason, hasLostWrites };
  }
  const own = mounts.filter(({ source }) => source === attachment.path);
  const reason = attachment.failure ?? (await fileSystemFailure(own, health?.kind === "waiting"));
  if (reason !== undefined) return { kind: "failed", reason };
  return health?.kind === "waiting"
    ? { kind: "waiting", reason: health.reason }
    : { kind: "serving" };
}

async function fileSystemFailure(
  mounts: readonly MountPoint[],
  isWaiting: boolean,
): Promise<string | undefined> {
  if (mounts.some(({ hasStopped }) => hasStopped)) {
    return "the file system has stopped writing after an error";
  }
  // ext4 does not show an error in the mount table of Linux 6.12 to 6.14 and of some older updates.
  const ext4 = mounts.find(({ type }) => type === "ext4");
  if (ext4 !== undefined && !isWaiting && (await hasExt4ShutDown(ext4.path))) return SHUT_DOWN;
  // XFS does not show a shutdown in the mount table.
  const xfs = mounts.find(({ type }) => type === "xfs");
  if (xfs === undefined) return undefined;
  try {
    await blockingCall(() => stat(xfs.path));
  } catch (cause: unknown) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === "EIO") return SHUT_DOWN;
    // ENOENT means that the volume was unmounted meanwhile.
    if (code !== "ENOENT") throw cause;
  }
  return undefined;
}
