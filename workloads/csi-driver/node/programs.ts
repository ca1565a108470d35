// Runs the programs that make, check, grow and identify file systems.
import { execFile } from "node:child_process";

import { whenSpawnIsSafe } from "../device/spawn-gate.ts";

/** A device could not be read, or a program failed; the message has the program's output. */
export class FileSystemError extends Error {
  override readonly name = "FileSystemError";
}

/** The result of a program that has exited. */
export interface ProgramResult {
  readonly code: number;
  readonly stdout: string;
}

const OUTPUT_BYTES_MAX = 16 << 20;

/**
 * Runs a program; rejects with FileSystemError unless its exit code is one of `good`. There is no
 * time limit: I/O may wait for a long time, and a killed resize2fs damages the file system.
 */
export function run(
  program: string,
  args: readonly string[],
  good: readonly number[] = [0],
): Promise<ProgramResult> {
  return whenSpawnIsSafe(() => runNow(program, args, good));
}

function runNow(
  program: string,
  args: readonly string[],
  good: readonly number[],
): Promise<ProgramResult> {
  return new Promise((resolve, reject) => {
    const options = { maxBuffer: OUTPUT_BYTES_MAX, env: { PATH: "/usr/sbin:/sbin:/usr/bin:/bin" } };
    execFile(program, args, options, (cause, stdout, stderr) => {
      const code = cause === null ? 0 : cause.code;
      if (typeof code === "number" && good.includes(code)) resolve({ code, stdout });
      else if (code === "ENOENT") reject(new FileSystemError(`${program} is not in this image`));
      else
        reject(new FileSystemError(`${program}: ${`${stderr}${stdout}`.trim() || String(cause)}`));
    });
  });
}
