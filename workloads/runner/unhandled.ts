// One process serves all objects of a class, so an error that no code handles must not end it. The
// state of an object lives only for one call, so the other calls can go on.
import { AsyncLocalStorage } from "node:async_hooks";

import type { Logger } from "#api/base/index.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import type { FunctionHandler, FunctionHandlers } from "#workloads/sdk/index.ts";

/** The call that has started the running code. It stays set after that call has returned. */
const origin = new AsyncLocalStorage<{
  readonly function: string;
  readonly object: string | undefined;
}>();

/** The log of a class's process. */
export function classLogger(): Logger {
  return createLogger({ service: "class", level: "info", format: "json" });
}

/** Logs unhandled rejections and exceptions instead of exiting. Call once, before loading code. */
export function logUnhandledErrors(): void {
  const log = classLogger();
  process.on("unhandledRejection", (error) => {
    log.error("unhandled promise rejection", { ...origin.getStore(), error });
  });
  process.on("uncaughtException", (error: NodeJS.ErrnoException) => {
    // If the log has no reader, logging this error would raise it again.
    if (error.code === "EPIPE" && !process.stdout.writable) process.exit(1);
    log.error("uncaught exception", { ...origin.getStore(), error });
  });
}

/** Wraps the handlers, so that unhandled errors of their work are logged with method and object. */
export function withOrigin(handlers: FunctionHandlers): FunctionHandlers {
  const traced = Object.entries(handlers).map(([name, handler]): [string, FunctionHandler] => [
    name,
    (call) => origin.run({ function: name, object: call.object }, handler, call),
  ]);
  return Object.fromEntries(traced);
}
