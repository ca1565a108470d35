// Bundled into every program, ahead of its own code. Linux drops a signal to a container's first
// process unless that process handles it, so a pod that is deleted while Node still loads would
// run until its grace period ends. This module ends such a program.
import { existsSync, readFileSync } from "node:fs";

const STATUS = "/proc/self/status";
const SIGINT_BIT = 1n << 1n;
const SIGTERM_BIT = 1n << 14n;
/** The exit code that a shell reports for a process that SIGTERM has ended. */
const EXIT_CODE = 143;

/**
 * Node starts with one-shot handlers for SIGINT and SIGTERM, which raise the signal again. If only
 * the handler for SIGTERM is gone, that signal has arrived and was dropped.
 */
function hasMissedSigterm(): boolean {
  const status = existsSync(STATUS) ? readFileSync(STATUS, "latin1") : "";
  const caught = BigInt(`0x${/^SigCgt:\s*([0-9a-f]+)$/m.exec(status)?.[1] ?? "0"}`);
  return (caught & (SIGINT_BIT | SIGTERM_BIT)) === SIGINT_BIT;
}

if (process.pid === 1) {
  if (hasMissedSigterm()) process.exit(EXIT_CODE);
  process.on("SIGTERM", () => {
    // Once the program has its own listener, that listener handles the signal.
    if (process.listenerCount("SIGTERM") === 1) process.exit(EXIT_CODE);
  });
}
