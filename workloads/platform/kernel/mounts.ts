// Mounting and unmounting without the programs of the same names. All of it waits in the thread
// pool: the file system may be served by this process.
import { open } from "node:fs/promises";

import { blockingCall } from "./blocking-calls.ts";
import { KernelError, mustLater } from "./libc.ts";

/** The options of a mount. */
export interface MountOptions {
  readonly readOnly?: boolean;
  /** Additional flags of mount(2). */
  readonly flags?: number;
  /** The options for the file system, as `-o` takes them, such as `discard,nouuid`. */
  readonly data?: string;
}

const MS_RDONLY = 1;
const MS_REMOUNT = 32;
const MS_NOSYMFOLLOW = 256;
const MS_BIND = 4096;
const MNT_DETACH = 2;
/** statvfs(3) and mount(2) use the same bits for these three. */
const NOSUID_NODEV_NOEXEC = 2 | 4 | 8;
const ST_NOSYMFOLLOW = 0x2000;
const STATVFS_BYTES = 112;
const STATVFS_FLAGS_AT = 72;

/** Mounts a device. Throws KernelError. */
export async function mountDevice(
  device: string,
  target: string,
  type: string,
  options: MountOptions = {},
): Promise<void> {
  const flags = (options.flags ?? 0) | (options.readOnly === true ? MS_RDONLY : 0);
  await mustLater(
    `mount ${device} at ${target}`,
    "mount",
    device,
    target,
    type,
    flags,
    options.data ?? null,
  );
}

/** Bind-mounts a file or folder at another path. Throws KernelError. */
export async function bindMount(
  source: string,
  target: string,
  options: MountOptions = {},
): Promise<void> {
  const what = `bind ${source} to ${target}`;
  await mustLater(what, "mount", source, target, "", MS_BIND, null);
  if (options.readOnly !== true) return;
  try {
    const flags = MS_BIND | MS_REMOUNT | MS_RDONLY | (await restrictionsOf(target));
    await mustLater(`${what} read-only`, "mount", source, target, "", flags, null);
  } catch (cause: unknown) {
    // Otherwise a repeated call would mistake the writable mount for the finished one.
    await unmount(target, { detach: true });
    throw cause;
  }
}

/** The flags of a mount that a remount clears unless it repeats them. */
async function restrictionsOf(path: string): Promise<number> {
  const status = Buffer.alloc(STATVFS_BYTES);
  await mustLater(`flags of ${path}`, "statvfs", path, status);
  const flags = status.readUInt32LE(STATVFS_FLAGS_AT);
  return (flags & NOSUID_NODEV_NOEXEC) | ((flags & ST_NOSYMFOLLOW) === 0 ? 0 : MS_NOSYMFOLLOW);
}

/** Writes back the file system that is mounted at a folder, and flushes its device. */
export async function syncFileSystem(folder: string): Promise<void> {
  const handle = await blockingCall(() => open(folder, "r"));
  try {
    await mustLater(`sync ${folder}`, "syncfs", handle.fd);
  } finally {
    await blockingCall(() => handle.close());
  }
}

/**
 * Whether the ext4 file system at a folder has shut down. It then refuses every extended attribute
 * with EIO; otherwise it answers from memory, unless the folder has attributes that are not cached.
 */
export async function hasExt4ShutDown(folder: string): Promise<boolean> {
  try {
    await mustLater(`attribute of ${folder}`, "getxattr", folder, "trusted.absent", null, 0);
    return false;
  } catch (cause: unknown) {
    if (cause instanceof KernelError) return cause.errno === "EIO";
    throw cause;
  }
}

/**
 * Unmounts a file system. With `detach` the mount disappears at once, and the file system ends with
 * its last user. Throws KernelError.
 */
export async function unmount(
  target: string,
  options: { readonly detach?: boolean } = {},
): Promise<void> {
  await mustLater(`unmount ${target}`, "umount2", target, options.detach === true ? MNT_DETACH : 0);
}
