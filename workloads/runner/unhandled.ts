// One process serves all objects of a class, so an error that no code handles must not end it. The
// state of an object lives only for one call, so the other calls can go on.
import type { Logger } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { createLogger } from "#workloads/platform/log/index.ts";

import { fieldsOf, origins } from "./crashes/origin.ts";

/** The log of a class's process. */
export function classLogger(): Logger {
  return createLogger({ service: "class", level: "info", format: "json" });
}

/** Logs unhandled rejections and exceptions instead of exiting. Call once, before loading code. */
export function logUnhandledErrors(): void {
  const log = classLogger();
  process.on("unhandledRejection", (error) => {
    log.error("unhandled promise rejection", { ...fieldsOf(origins.getStore()), error });
  });
  process.on("uncaughtException", (error: NodeJS.ErrnoException) => {
    // If the log has no reader, logging this error would raise it again.
    if (error.code === "EPIPE" && !process.stdout.writable) endProcess(1);
    log.error("uncaught exception", { ...fieldsOf(origins.getStore()), error });
  });
}
