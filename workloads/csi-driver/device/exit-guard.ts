// Lets the driver exit during mount, umount, mkfs or fsck. These wait for the driver's own answers,
// and even SIGKILL does not end that wait: the container would never stop, no new driver would
// start, and every volume of the node would hang. Aborting the FUSE connection of the one volume
// ends the wait, with the effect of a power failure on that volume. A driver that is told to stop
// does so itself; for one that is killed, the keeper's watchdog does (watchdog.ts).
import { writeSync } from "node:fs";

import type { Logger } from "#api/base/index.ts";

import type { Guarded, WatchdogClient } from "./watchdog.ts";

const running = new Set<Guarded>();
let watchdog: WatchdogClient | undefined;

/** From now on, reports the guarded operations of this process to `client`. */
export function useWatchdog(client: WatchdogClient): void {
  watchdog = client;
}

/**
 * Runs `use`, an operation that waits for the I/O of `volume`, and registers it so that it can be
 * aborted.
 */
export async function guarded<T>(volume: Guarded, use: () => Promise<T>): Promise<T> {
  running.add(volume);
  const end = await watchdog?.begin(volume);
  try {
    return await use();
  } finally {
    running.delete(volume);
    end?.();
  }
}

/** Whether a guarded operation runs. */
export function isGuarding(): boolean {
  return running.size > 0;
}

/** Fails the volumes of all running operations, which then end. Returns their names. */
export function abortGuarded(log: Logger): readonly string[] {
  for (const { abort, name } of running) {
    log.error("an operation keeps the driver from exiting: its volume fails", { volume: name });
    writeSync(abort, "1");
  }
  return [...running].map(({ name }) => name);
}
