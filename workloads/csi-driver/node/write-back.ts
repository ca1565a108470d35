// Writes a volume's data from the kernel's cache back to its copies. A sync or an unmount cannot be
// interrupted, so both start only after the copies have answered.
import { errorMessage, type Logger } from "#api/base/index.ts";
import { syncDevice, syncFileSystem } from "#workloads/platform/kernel/index.ts";

import type { Served } from "./adoption.ts";
import { mountsOf } from "./mount-table.ts";
import { isDoneWithin } from "./within.ts";

const PROBE_BYTES = 4096;
const PROBE_MS = 1000;

/**
 * Returns false if requests to the volume are waiting. An error counts as an answer, because it
 * ends the wait.
 */
export async function isAnswering({ device }: Served, limitMs: number): Promise<boolean> {
  // An earlier probe may still wait.
  if (device.health?.kind === "waiting") return false;
  // If the probe queued behind rate-limited requests, it would only measure the rate limits.
  const resumeLimits = device.suspendLimits?.();
  const probe = Promise.allSettled([device.read(0, PROBE_BYTES), device.flush()]);
  return await isDoneWithin(limitMs, probe).finally(resumeLimits);
}

/**
 * Makes the volume's file system or raw block device durable. An unmount alone does not, if the
 * mount namespace of another container has a copy of the mount. Nor does the end of a pod, while
 * anything else has its block device open.
 */
export async function writeBack({ attachment, device }: Served): Promise<void> {
  const [mount] = await mountsOf(attachment.path);
  await attachment.guarded(() =>
    mount === undefined ? syncDevice(attachment.path) : syncFileSystem(mount.path),
  );
  await device.flush();
}

/**
 * {@link writeBack} for a file system that is staged only. One that pods write to is left alone:
 * its sync might not end before the driver has to, which would fail the volume. Never rejects.
 */
export async function writeBackUnused(volume: Served, log: Logger): Promise<void> {
  try {
    const isUnused = (await mountsOf(volume.attachment.path)).length === 1;
    if (isUnused && (await isAnswering(volume, PROBE_MS))) await writeBack(volume);
  } catch (cause: unknown) {
    log.error("cannot write back", { volumeId: volume.held.volumeId, error: errorMessage(cause) });
  }
}
