// The owner is the test process that has started this program and holds its standard input. The
// operating system or Docker closes that input even if the owner is killed.
import { REPORT_PREFIX, type StartReport } from "./protocol.ts";

/**
 * Shuts this process down as on SIGTERM when its owner is gone. The process must lead a process
 * group or a container. Call this after all other listeners of "exit" are added.
 */
export function endWithOwner(): void {
  // The owner reads this output. Once it is gone, a failed write must not interrupt the shutdown.
  for (const output of [process.stdout, process.stderr]) output.on("error", () => undefined);
  const end = (): void => void process.emit("SIGTERM", "SIGTERM");
  process.stdin.once("end", end).once("error", end).resume();
  // The first process of a container takes all others with it, and Windows has no process groups.
  if (process.pid === 1 || process.platform === "win32") return;
  process.on("exit", () => {
    // The group includes the programs that classes have started.
    if (!process.stdin.readable) process.kill(-process.pid, "SIGKILL");
  });
}

/** Sends the result of the start to the owner. */
export function reportToOwner(report: StartReport): void {
  process.stdout.write(`${REPORT_PREFIX}${JSON.stringify(report)}\n`);
}
