// Unstages volumes that no pod has had for a while. A kubelet that restarts between NodeUnpublish
// and NodeUnstage forgets the volume, which would stay attached to this node for good. If it still
// believes the volume staged, its next NodePublish stages it again.
import { errorMessage, type Logger } from "#api/base/index.ts";
import type { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { readMounts } from "./mount-table.ts";
import { unstage } from "./staging.ts";
import type { NodeVolumes } from "./volumes.ts";

/** The dependencies and settings of the watch for unused volumes. */
export interface UnusedOptions {
  readonly volumes: NodeVolumes;
  /** The queue of the CSI calls. */
  readonly serial: KeyedSerialQueue;
  readonly log: Logger;
  /**
   * How long a volume may stay unused. The time counts from the last pod's mount, the last staging,
   * or the start of the driver.
   */
  readonly unusedMs: number;
}

const LOOK_MS = 5000;

/**
 * Starts to watch for unused volumes. The returned function stops the watch, and resolves when the
 * running unstages have ended.
 */
export function watchUnused(options: UnusedOptions): () => Promise<void> {
  const { volumes, serial, log, unusedMs } = options;
  const running = new Map<string, Promise<void>>();
  let isStopped = false;
  const warn = (cause: unknown, volumeId?: string): void =>
    log.warn("cannot unstage an unused volume", { volumeId, error: errorMessage(cause) });
  const release = async (volumeId: string): Promise<void> => {
    // A call that was ahead in the queue may have staged or published it.
    const path = volumes.unused(await readMounts(), unusedMs).get(volumeId);
    if (path === undefined || isStopped) return;
    log.info("unstaging a volume that no pod uses", { volumeId });
    await unstage(volumes, volumeId, path);
  };
  const look = async (): Promise<void> => {
    for (const volumeId of volumes.unused(await readMounts(), unusedMs).keys()) {
      if (running.has(volumeId)) continue;
      const done = serial
        .run(volumeId, () => release(volumeId))
        .catch((cause: unknown) => warn(cause, volumeId))
        .finally(() => running.delete(volumeId));
      running.set(volumeId, done);
    }
  };
  const timer = setInterval(() => void look().catch(warn), Math.min(LOOK_MS, unusedMs / 4)).unref();
  return async () => {
    isStopped = true;
    clearInterval(timer);
    await Promise.all(running.values());
  };
}
