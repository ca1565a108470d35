// The ost program. It reads its settings and serves until it gets a signal. If it refuses the disk,
// its exit code gives the reason. `--help` lists the options.
import { writeFileSync } from "node:fs";

import { errorReasons } from "#api/base/index.ts";
import { endWhenIdle } from "#api/node/exit.ts";
import { NBD_COMMAND } from "#api/workload/rawstor/nbd.ts";
import type { OstConfig } from "#api/workload/rawstor/ost.ts";
import {
  ostExitCodes,
  ostPoolThreads,
  ostTerminationGraceSeconds,
} from "#api/workload/rawstor/ost.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import { DiskRefusedError } from "./errors.ts";
import { parseCommandLine } from "./options.ts";
import { startOst } from "./ost.ts";

/** Kubernetes shows this file's content as the container's termination message. */
const TERMINATION_LOG = "/dev/termination-log";

const inPod = process.env["KUBERNETES_SERVICE_HOST"] !== undefined;
const args = process.argv.slice(2);
const command = args[0] === NBD_COMMAND ? undefined : parseCommandLine(args, process.env);
if (command === undefined) {
  // This is imported only here, so that a target does not load the volume client.
  const { runExport } = await import("./nbd/command.ts");
  await runExport(args.slice(1), inPod);
} else if (command.kind === "exit") {
  process.stdout.write(command.out);
  process.stderr.write(command.error);
  process.exitCode = command.code;
} else {
  enlargePool();
  await run(command.config);
}

/**
 * Node has already started its thread pool, so a new size takes effect only if the program executes
 * itself again.
 */
function enlargePool(): void {
  if (process.env["UV_THREADPOOL_SIZE"] !== undefined) return;
  process.env["UV_THREADPOOL_SIZE"] = String(ostPoolThreads);
  const { execPath, execArgv, argv } = process;
  process.execve?.(execPath, [execPath, ...execArgv, ...argv.slice(1)]);
}

async function run(config: OstConfig): Promise<void> {
  const format = inPod ? "json" : "plain";
  const log = createLogger({ service: "ost", level: config.logLevel, format });
  try {
    const starting = startOst(config, log);
    const boundMs = (ostTerminationGraceSeconds - 5) * 1000;
    const steps = starting.then((ost) => [{ name: "ost", run: () => ost.close() }]);
    exitOnSignal({ steps, boundMs, log });
    await starting;
  } catch (cause: unknown) {
    const message = errorReasons(cause);
    log.error("cannot serve", { error: message });
    process.exitCode =
      cause instanceof DiskRefusedError ? ostExitCodes[cause.reason] : ostExitCodes.Crash;
    if (inPod) writeFileSync(TERMINATION_LOG, message, { flag: "a" });
    endWhenIdle(5_000);
  }
}
