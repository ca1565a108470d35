// `process.exit` joins the threads of Node, and so can wait for ever: for a file operation on a
// hung disk, or for a compiler thread that needs a garbage collection (nodejs/node, issue 54918).
// The kernel ends those threads when the process executes another program.
import { existsSync } from "node:fs";

const SHELL = "/bin/sh";

/**
 * Runs the `exit` listeners and ends the process with this code, without waiting for threads.
 * Output that a full pipe has not taken yet is lost; see {@link endWhenIdle}.
 */
export function endProcess(code: number): never {
  // As the last listener, this one follows those that flush logs and remove files.
  if (process.platform !== "win32") process.once("exit", () => endAsOtherProgram(code));
  process.exit(code);
}

/**
 * Ends the process with `process.exitCode` when it has nothing left to do and its output is
 * written, or after `limitMs`.
 */
export function endWhenIdle(limitMs?: number): void {
  const end = (): never => endProcess(Number(process.exitCode ?? 0));
  process.once("beforeExit", end);
  if (limitMs !== undefined) setTimeout(end, limitMs).unref();
}

function endAsOtherProgram(code: number): void {
  // Node makes its pipes non-blocking until it exits, also for other programs that write to them.
  for (const stream of [process.stdout, process.stderr]) {
    (stream as { _handle?: { setBlocking?(is: boolean): void } })._handle?.setBlocking?.(true);
  }
  // Our images have no shell. A new Node takes longer, but has no work for any thread.
  const argv = existsSync(SHELL)
    ? [SHELL, "-c", `exit ${code}`]
    : [process.execPath, "--single-threaded", "--eval", `process.exitCode = ${code}`];
  process.execve?.(argv[0] ?? SHELL, argv, {});
}
