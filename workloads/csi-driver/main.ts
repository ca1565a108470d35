// The csi-driver program, which runs as the CSI controller, as the CSI node plugin, or as the
// keeper. `--help` lists its options.
import { Registry } from "prom-client";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import {
  becomeIoFlusher,
  checkKernel,
  isIoFlusher,
  isLinuxAtLeast,
  setPoolThreads,
} from "#workloads/platform/kernel/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import { startWatchdog, watchdogSocket } from "./device/watchdog.ts";
import type { RunningDriver } from "./driver.ts";
import { startKeeper } from "./keeper/keeper.ts";
import { parseCommandLine, type CsiOptions } from "./options.ts";

/** The time limit of the shutdown, after the wait for write-backs; Kubernetes allows 30 s. */
const END_MS = 25_000;
/** A mount holds a thread for as long as its volume waits, which must not hold up other mounts. */
const POOL_THREADS = 64;

const options = parseCommandLine(process.argv.slice(2));
if (servesDevices(options)) prepareThreads();
await run(options);

function servesDevices({ mode }: CsiOptions): boolean {
  return mode === "node" || mode === "all";
}

/**
 * Node has already started its threads. The size of the pool and the I/O flusher flag apply to them
 * only if the program executes itself again.
 */
function prepareThreads(): void {
  const hasNewFlag = !isIoFlusher() && becomeIoFlusher();
  const poolSize = process.env["UV_THREADPOOL_SIZE"];
  if (!hasNewFlag && poolSize !== undefined) {
    setPoolThreads(Number.parseInt(poolSize, 10));
    return;
  }
  process.env["UV_THREADPOOL_SIZE"] = poolSize ?? String(POOL_THREADS);
  process.execve?.(process.execPath, [
    process.execPath,
    ...process.execArgv,
    ...process.argv.slice(1),
  ]);
}

async function run(config: CsiOptions): Promise<void> {
  const inPod = process.env["KUBERNETES_SERVICE_HOST"] !== undefined;
  const service = config.mode === "keeper" ? "csi-keeper" : "csi-driver";
  const log = createLogger({ service, level: "info", format: inPod ? "json" : "plain" });
  let notReady = (): string | undefined => "starting";
  const metrics = new Registry();
  try {
    await serveHealth(config, log, metrics, () => notReady());
    const starting = start(config, log, metrics);
    const steps = starting.then((running) => [{ name: service, run: () => running.close() }]);
    const waitMs = servesDevices(config) ? config.exitSeconds * 1000 : 0;
    exitOnSignal({ steps, boundMs: waitMs + END_MS, log });
    ({ notReady } = await starting);
    if (servesDevices(config) && !isIoFlusher()) {
      log.warn("no CAP_SYS_RESOURCE: short of memory, mounted volumes and this process may block");
    }
    log.info("serving", { mode: config.mode });
  } catch (cause: unknown) {
    log.error("cannot serve", { error: errorMessage(cause) });
    // The health server would keep the process alive, and the kubelet would never restart it.
    endProcess(1);
  }
}

async function start(config: CsiOptions, log: Logger, metrics: Registry): Promise<RunningDriver> {
  const { mode, keeperSocket } = config;
  if (mode !== "controller") await checkKernel();
  if (mode !== "keeper") {
    // The driver is imported late, because neither the keeper nor the first execution of a node's
    // driver needs it.
    const { startDriver } = await import("./driver.ts");
    return await startDriver({ ...config, mode, log, metrics, env: process.env });
  }
  if (!isLinuxAtLeast(6, 9)) {
    const effect = "a crash of the driver fails the volumes of this node; an upgrade does not";
    log.warn(`Linux is older than 6.9: unless it can resend FUSE requests, ${effect}`);
  }
  const stopWatchdog = await startWatchdog(watchdogSocket(keeperSocket), log);
  const absenceMs = Number(config.absenceSeconds) * 1000;
  const keeper = await startKeeper({ socket: keeperSocket, absenceMs, log });
  return { notReady: () => undefined, close: () => keeper.close().finally(stopWatchdog) };
}

async function serveHealth(
  { healthListen: listen }: CsiOptions,
  log: Logger,
  registry: Registry,
  ready: () => string | undefined,
): Promise<void> {
  if (listen === undefined) return;
  await startHealthServer({ listen, registry, log, live: () => undefined, ready });
}
