// Opens a store on real files: a folder with a log, and LMDB as its checkpoint.
//
//   store.mdb      the checkpoint; format version 1 had only this file
//   log/*.seg      commits that are not yet in the checkpoint
import { randomBytes } from "node:crypto";
import { join } from "node:path";

import type { Timers } from "#workloads/core/grid/store/index.ts";

import { storeCrc32 } from "./crc32.ts";
import { ENGINE_LIMITS, type EngineLimits } from "./engine-parts.ts";
import { openFileDisk } from "./file-disk.ts";
import { LmdbFile } from "./lmdb.ts";
import { openEngine, type OpenOutcome } from "./open.ts";

/** The name of the checkpoint's LMDB file. */
export const CHECKPOINT_FILE = "store.mdb";
/** Folder of the log. */
export const LOG_FOLDER = "log";

/** The real clocks and timers of this process. */
export const PROCESS_TIMERS: Timers = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  cpuMs: () => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1000;
  },
  soon: (run) => void setImmediate(run),
  schedule: (ms, run) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

/** How a folder is opened. */
export interface LogStoreOptions {
  readonly folder: string;
  readonly limits?: Partial<EngineLimits>;
  /** The time by which keys expire. Default: the system clock. */
  readonly nowMs?: () => number;
  /** Called when the disk is full. Tries to free space and returns whether it did. */
  readonly freeSpace?: () => Promise<boolean>;
}

/**
 * Opens the store in this folder, or makes it in an empty one. The caller holds the lock on the
 * folder and syncs it afterwards. Throws STORE_REFUSED.
 */
export async function openLogStore(options: LogStoreOptions): Promise<OpenOutcome> {
  const { folder, nowMs = PROCESS_TIMERS.nowMs } = options;
  const disk = await openFileDisk(join(folder, LOG_FOLDER));
  const checkpoint = new LmdbFile(join(folder, CHECKPOINT_FILE), PROCESS_TIMERS.monotonicMs);
  const backend = {
    disk,
    checkpoint,
    timers: { ...PROCESS_TIMERS, nowMs },
    crc32: storeCrc32,
    limits: { ...ENGINE_LIMITS, ...options.limits },
    freeSpace: options.freeSpace ?? (() => Promise.resolve(false)),
  };
  try {
    return await openEngine(backend, () => randomBytes(8));
  } catch (cause: unknown) {
    await checkpoint.close();
    throw cause;
  }
}
