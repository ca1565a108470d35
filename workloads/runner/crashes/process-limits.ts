// How much memory the serving process may use, and how long one call may block it. At the memory
// limit, the kernel would kill the whole container, with the supervisor and without a word about
// the call. So the process ends itself a little earlier.
import { freemem, totalmem } from "node:os";

import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { memoryLimitBytes } from "#workloads/platform/incoming/limits.ts";

const MIB = 1024 * 1024;
const SUPERVISOR_BYTES = 10 * MIB;
/** The rest is for the kernel's own memory, and for the growth between two checks. */
const KILL_SHARE = 0.97;
const END_SHARE = 0.92;

/** The limits of a process. Its memory is the resident one, without the pages of files. */
export interface ProcessLimits {
  /** From here on, the process answers its calls and ends. */
  readonly endBytes: number;
  /** From here on, it is killed without answers. */
  readonly killBytes: number;
  /** Infinite unless the user sets it, because a step may compute for its whole timeout. */
  readonly blockedMsMax: number;
}

/** The container's limit, or else the machine's free memory. */
export function availableMib(): number {
  // macOS does not count its cache as free.
  return Math.floor((memoryLimitBytes() ?? Math.max(freemem(), totalmem() / 2)) / MIB);
}

/** The limits under these environment variables. Throws if one is invalid. */
export function processLimitsOf(env: Readonly<Record<string, string | undefined>>): ProcessLimits {
  const parse = (name: string, example: string): number | undefined => {
    const text = env[name];
    if (text === undefined) return undefined;
    if (/^[1-9]\d*$/.test(text)) return Number(text);
    throw new Error(`${name}: "${text}" is not a number of ${example}`);
  };
  const mib = parse(RUNNER_ENV.memoryLimitMib, "MiB, such as 512") ?? availableMib();
  const bytes = mib * MIB - SUPERVISOR_BYTES;
  const seconds = parse(RUNNER_ENV.blockSecondsMax, "seconds, such as 30") ?? Infinity;
  return {
    endBytes: bytes * END_SHARE,
    killBytes: bytes * KILL_SHARE,
    blockedMsMax: seconds * 1000,
  };
}
