// `process.exit` joins the threads of Node, and so can wait for ever: for a file operation on a
// hung disk, or for a compiler thread that needs a garbage collection (nodejs/node, issue 54918).
// The kernel ends those threads when the process executes another program.
import { existsSync } from "node:fs";

const SHELL = "/bin/sh";

/** Runs the `exit` listeners and ends the process with this code, without waiting for threads. */
export function endProcess(code: number): never {
  // As the last listener, this one follows those that flush logs and remove files.
  if (existsSync(SHELL)) process.once("exit", () => becomeShell(code));
  process.exit(code);
}

function becomeShell(code: number): void {
  // Node makes its pipes non-blocking until it exits, also for other programs that write to them.
  for (const stream of [process.stdout, process.stderr]) {
    (stream as { _handle?: { setBlocking?(is: boolean): void } })._handle?.setBlocking?.(true);
  }
  process.execve?.(SHELL, [SHELL, "-c", `exit ${code}`], {});
}
