// How much memory the serving process may use. The kernel would kill the whole container, with the
// supervisor and without a word about the call, so the process ends itself a little earlier.
import { freemem, totalmem } from "node:os";

import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { memoryLimitBytes } from "#workloads/platform/incoming/limits.ts";

const MIB = 1024 * 1024;
const SUPERVISOR_BYTES = 10 * MIB;
/** The rest is for the kernel's own memory, and for the growth between two checks. */
const KILL_SHARE = 0.97;
const END_SHARE = 0.92;

/** Thresholds for the resident memory of the process, without the pages of files. */
export interface MemoryLimit {
  /** From here on, the process answers its calls and ends. */
  readonly endBytes: number;
  /** From here on, it is killed without answers. */
  readonly killBytes: number;
}

/** The container's limit, or else the machine's free memory. */
export function availableMib(): number {
  // macOS does not count its cache as free.
  return Math.floor((memoryLimitBytes() ?? Math.max(freemem(), totalmem() / 2)) / MIB);
}

/** The thresholds under the limit in the environment, if any. Throws if that is invalid. */
export function memoryLimitOf(env: Readonly<Record<string, string | undefined>>): MemoryLimit {
  const text = env[RUNNER_ENV.memoryLimitMib];
  if (text !== undefined && !/^[1-9]\d*$/.test(text)) {
    throw new Error(`${RUNNER_ENV.memoryLimitMib}: "${text}" is not a number of MiB, such as 512`);
  }
  const bytes = Number(text ?? availableMib()) * MIB - SUPERVISOR_BYTES;
  return { endBytes: bytes * END_SHARE, killBytes: bytes * KILL_SHARE };
}
