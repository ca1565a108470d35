// Mounts, grows and unmounts the file system of an attached volume. All of this waits for the
// volume's I/O and therefore runs guarded (device/exit-guard.ts).
import { mkdir } from "node:fs/promises";

import { detachLoopWithLastUser, mountDevice, unmount } from "#workloads/platform/kernel/index.ts";

import type { Attachment } from "../device/attachment.ts";
import { notNow, type Usage } from "../refusals.ts";
import { probe } from "./device-content.ts";
import { checkFileSystem, format, type FileSystem } from "./file-system.ts";
import { canGrow, growMounted, growsMounted, growUnmounted } from "./growth.ts";
import { mountOptions } from "./mount-options.ts";
import { mountAt } from "./mount-table.ts";

/**
 * Mounts the volume at `target` unless it is there already. A blank volume is formatted first, and
 * one with another content is refused. A read-only mount formats, repairs and grows nothing.
 */
export async function mountVolume(
  attachment: Attachment,
  target: string,
  { type, flags }: Extract<Usage, { readonly kind: "mount" }>,
): Promise<void> {
  const { path } = attachment;
  const mounted = await mountAt(target);
  if (mounted?.source === path) return;
  // Remove a mount that was left by a block device that has ended.
  if (mounted !== undefined) await unmount(target, { detach: true });
  // XFS refuses a UUID that is mounted, and an old pod may still have this volume's failed mount.
  const options = mountOptions(type === "xfs" ? [...flags, "nouuid"] : flags);
  const isWritable = options.readOnly !== true;
  const sizeBytes = await attachment.grow();
  await attachment.guarded(async () => {
    const content = await probe(path, sizeBytes);
    if (content === "blank") {
      if (!isWritable) throw notNow("the volume is blank, and a read-only mount does not format");
      await format(path, sizeBytes, type);
    } else if (content !== type) {
      const found = typeof content === "string" ? content : content.foreign;
      throw notNow(`the volume holds ${found}, not ${type}; only blank volumes are formatted`);
    } else if (isWritable) await checkFileSystem(path, type);
    const isShort = isWritable && content === type && (await canGrow(path, sizeBytes, type));
    if (isShort && !growsMounted(type)) await growUnmounted(path);
    await mkdir(target, { recursive: true });
    await mountDevice(path, target, type, options);
    await detachLoopWithLastUser(path);
    if (isShort && growsMounted(type)) await growMounted(path, target, type);
  });
}

/** Unmounts the staging path if it is mounted, which writes back the kernel's cached data. */
export async function unmountVolume(
  attachment: Attachment | undefined,
  target: string,
  options: { readonly detach?: boolean } = {},
): Promise<void> {
  if ((await mountAt(target)) === undefined) return;
  if (attachment === undefined) await unmount(target, options);
  else await attachment.guarded(() => unmount(target, options));
}

/** Makes a mounted file system as large as its volume. */
export async function growFileSystem(
  attachment: Attachment,
  mountPoint: string,
  type: FileSystem,
): Promise<void> {
  const { path, sizeBytes } = attachment;
  await attachment.guarded(async () => {
    if (await canGrow(path, sizeBytes, type)) await growMounted(path, mountPoint, type);
  });
}
