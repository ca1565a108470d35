// The odgm program: command line, signals, exit codes. 0 = ended on a signal, 2 = wrong usage,
// 3 = the data folder cannot be used, 4 = the store failed while running, 5 = a restore was
// refused.
import { errorMessage, errorReasons, VERSION } from "#api/base/index.ts";
import { endProcess, endWhenIdle } from "#api/node/exit.ts";
import { BACKUP_REFUSED_CODE, renderReport } from "#api/workload/oaas/programs/backup.ts";
import { tuneEngineForCalls } from "#workloads/platform/functions/index.ts";
import { createLogger, exitOnSignal, silentLogger } from "#workloads/platform/index.ts";
import { startTracing } from "#workloads/platform/tracing/index.ts";

import { leaveReport, runJob } from "./backup/job/job.ts";
import { memberClock } from "./base/member-clock.ts";
import { compact, compactText } from "./process/compact.ts";
import { startOdgm } from "./process/odgm.ts";
import { parseCommandLine } from "./process/options.ts";
import { DataDirError } from "./storage/data-dir.ts";

/** Time from the first signal to the end of the process, besides `stopWaitMs`. */
const SHUTDOWN_BOUND_MS = 15_000;

const commandLine = parseCommandLine(process.argv.slice(2), process.env);
if (commandLine.kind === "exit") {
  process.stdout.write(commandLine.out);
  process.stderr.write(commandLine.error);
  process.exitCode = commandLine.code;
} else if (commandLine.kind === "compact") {
  const { dataDir } = commandLine;
  try {
    const report = await compact(dataDir, silentLogger);
    process.stdout.write(compactText(dataDir, report));
  } catch (cause: unknown) {
    process.stderr.write(`error: ${errorMessage(cause)}\n`);
    process.exitCode = cause instanceof DataDirError ? 3 : 1;
  }
  endWhenIdle();
} else if (commandLine.kind === "job") {
  const { LOG_FORMAT: format } = process.env;
  const log = createLogger({
    service: "odgm-job",
    level: "info",
    format: format === "json" ? "json" : "plain",
  });
  const report = await runJob({
    job: commandLine.job,
    version: programVersion(),
    log,
    env: process.env,
  });
  process.stdout.write(`${renderReport(report)}\n`);
  leaveReport(report, log);
  if (report.kind === "done") endProcess(0);
  endProcess(report.refusal === undefined ? 1 : BACKUP_REFUSED_CODE);
} else {
  const { config } = commandLine;
  memberClock.guard();
  tuneEngineForCalls();
  const log = createLogger({
    service: config.serviceName,
    level: config.logLevel,
    format: config.logFormat,
  });
  const flush = await startTracing(process.env, config.serviceName, log);
  try {
    const starting = startOdgm({
      config,
      log,
      version: programVersion(),
      onStoreFailure: (cause) => {
        log.error("the store failed; this process ends", { error: errorReasons(cause) });
        endProcess(4);
      },
    });
    const steps = starting.then((running) => [...running.shutdown, ...flush]);
    exitOnSignal({ steps, boundMs: SHUTDOWN_BOUND_MS + (config.stopWaitMs ?? 0), log });
    await starting;
  } catch (cause: unknown) {
    log.error("cannot start", { error: errorReasons(cause) });
    endProcess(cause instanceof DataDirError ? 3 : 1);
  }
}

function programVersion(): string {
  const fromEnv = process.env["OAAS_VERSION"] ?? "";
  return fromEnv === "" ? VERSION : fromEnv;
}
