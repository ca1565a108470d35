// The owner is the test process that has started this program. The program ends when its connection
// to the owner closes, which the operating system also does for an owner that is killed.
import { rmSync } from "node:fs";

import type { StartReport } from "./protocol.ts";

/** The connection to the owner. */
export interface Owner {
  /** Sends the result of the start. An owner that is gone misses it. */
  report(report: StartReport): void;
  /** Resolves when the connection has closed. */
  readonly gone: Promise<void>;
}

/**
 * The parent process, over Node's IPC channel. It must have started this process as the leader of a
 * process group. When this process exits, it removes the folder `state`.
 */
export function parentOwner(state: string): Owner {
  process.on("exit", () => {
    rmSync(state, { recursive: true, force: true, maxRetries: 5 });
    // The group includes the programs that classes have started.
    if (!process.connected && process.platform !== "win32") process.kill(-process.pid, "SIGKILL");
  });
  // The owner reads this output. Once it is gone, a failed write must not interrupt the shutdown.
  for (const output of [process.stdout, process.stderr]) output.on("error", () => undefined);
  return {
    // A send fails only if the channel has closed, which `gone` reports.
    report: (report) => void process.send?.(report, () => undefined),
    gone: new Promise((resolve) => {
      if (process.connected) process.once("disconnect", resolve);
      else resolve();
    }),
  };
}
