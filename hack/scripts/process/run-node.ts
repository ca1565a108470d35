// Starts Node for the scripts, as a process group: what a program starts itself ends with it.
import { spawn, type ChildProcess } from "node:child_process";
import { statSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { Signals } from "./signals.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
/** Node keys compiled code by its absolute path, so the cache belongs to the checkout. */
const COMPILE_CACHE = join(ROOT, ".build", "cache", "compiled");
/** A process that still runs this long after it was told to end is killed. */
const GRACE_MS = 10_000;
const LOOK_MS = 50;

/** Options for running a child process. */
export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** Whether the output is printed in one piece at the end. */
  readonly isQuiet?: boolean;
  /** Receives the pid of the process. */
  readonly onStart?: (pid: number) => void;
  /** Receives the output of a quiet program when it has ended. */
  readonly onOutput?: (output: string) => void;
  /**
   * The file that the process writes last, and how long it may run after that before it is ended.
   */
  readonly last?: { readonly path: string; readonly lingerMs: number };
  /** Aborting ends the process and all its children. If absent, SIGINT, SIGTERM and SIGHUP do. */
  readonly ended?: AbortSignal;
}

/**
 * Runs Node in the repository root. Resolves to its exit code, or to 128 plus the number of the
 * signal that ended it. If it was told to end, its whole process group is gone by then.
 */
export async function runNode(
  args: readonly string[],
  { env = {}, isQuiet = false, onStart, onOutput, ended, last }: RunOptions = {},
): Promise<number> {
  const signals = ended === undefined ? new Signals() : undefined;
  const stop = ended ?? signals?.ended;
  if (stop?.aborted === true) return 128 + constants.signals.SIGTERM;
  const child = spawn(process.execPath, args, {
    cwd: ROOT,
    // Give the child no stdin, because a background process group must not read from a terminal.
    stdio: isQuiet ? ["ignore", "pipe", "pipe"] : ["ignore", "inherit", "inherit"],
    env: { NODE_COMPILE_CACHE: COMPILE_CACHE, ...process.env, ...env },
    detached: true,
  });
  if (child.pid !== undefined) onStart?.(child.pid);
  const said: Buffer[] = [];
  child.stdout?.on("data", (chunk: Buffer) => said.push(chunk));
  child.stderr?.on("data", (chunk: Buffer) => said.push(chunk));
  let stopping: Promise<void> | undefined;
  const begin = (): void => void (stopping ??= stopGroup(child));
  stop?.addEventListener("abort", begin, { once: true });
  const watch = setInterval(() => {
    if (last !== undefined && ageMs(last.path) > last.lingerMs) begin();
  }, LOOK_MS);
  try {
    const code = await new Promise<number>((resolve, reject) => {
      child.on("error", reject);
      child.on("close", (exitCode, signal) => {
        resolve(exitCode ?? 128 + (signal === null ? 0 : constants.signals[signal]));
      });
    });
    await stopping;
    return code;
  } finally {
    clearInterval(watch);
    stop?.removeEventListener("abort", begin);
    signals?.close();
    const output = Buffer.concat(said).toString();
    if (isQuiet) process.stdout.write(output);
    onOutput?.(output);
  }
}

/** Returns the time since the file was last written, or -1 if it does not exist. */
function ageMs(path: string): number {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats === undefined ? -1 : Date.now() - stats.mtimeMs;
}

async function stopGroup({ pid }: ChildProcess): Promise<void> {
  if (pid === undefined) return;
  const endMs = performance.now() + GRACE_MS;
  for (let isThere = tell(pid, "SIGTERM"); isThere; isThere = tell(pid, 0)) {
    if (performance.now() > endMs) {
      tell(pid, "SIGKILL");
      return;
    }
    await delay(LOOK_MS);
  }
}

/** Sends a signal to a process group. Returns false if the group has no process left. */
function tell(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    process.kill(-pid, signal);
    return true;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ESRCH") return false;
    throw cause;
  }
}
