import { mkdtempSync, rmSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";

import { endProcess } from "#api/node/exit.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Runs `use` with a new folder in `parent`. The folder holds copies of the user's data, so it is
 * also removed when a signal or a closed pipe ends the process.
 */
export async function withTemporary<T>(
  parent: string,
  use: (folder: string) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(parent, ".oaas-lines-"));
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  const exit = (signal: NodeJS.Signals): never => endProcess(128 + constants.signals[signal]);
  // `oaas dev` has its own handlers, which shut it down in order.
  const signals = SIGNALS.filter((signal) => process.listenerCount(signal) === 0);
  for (const signal of signals) process.on(signal, exit);
  process.on("exit", remove);
  try {
    return await use(folder);
  } finally {
    for (const signal of signals) process.off(signal, exit);
    process.off("exit", remove);
    remove();
  }
}
