// The csi-driver program: the controller's half of CSI, the node's half, or the keeper. `--help`
// tells the rest.
import { Registry } from "prom-client";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { becomeIoFlusher, isIoFlusher } from "#workloads/platform/kernel/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import { startDriver } from "./driver.ts";
import { startKeeper } from "./keeper/keeper.ts";
import type { CsiOptions } from "./options.ts";
import { parseCommandLine } from "./options.ts";

/** Kubernetes waits for 30 s. */
const END_MS = 25_000;

const options = parseCommandLine(process.argv.slice(2));
if (servesDevices(options) && !isIoFlusher()) startAgain();
await run(options);

function servesDevices({ mode }: CsiOptions): boolean {
  return mode === "node" || mode === "all";
}

/**
 * Node has threads by now, and each has the property of the one that started it: a program that is
 * executed anew has it in all of them.
 */
function startAgain(): void {
  if (!becomeIoFlusher()) return;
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
  let isReady = false;
  try {
    await serveHealth(config, log, () => (isReady ? undefined : "starting"));
    const starting =
      config.mode === "keeper"
        ? startKeeper({
            socket: config.keeperSocket,
            absenceMs: Number(config.absenceSeconds) * 1000,
            log,
          })
        : startDriver({ ...config, mode: config.mode, log, env: process.env });
    const steps = starting.then((running) => [{ name: service, run: () => running.close() }]);
    exitOnSignal({ steps, boundMs: END_MS, log });
    await starting;
    isReady = true;
    if (servesDevices(config) && !isIoFlusher()) {
      log.warn("no CAP_SYS_RESOURCE: short of memory, mounted volumes and this process may block");
    }
    log.info("serving", { mode: config.mode });
  } catch (cause: unknown) {
    log.error("cannot serve", { error: errorMessage(cause) });
    process.exitCode = 1;
  }
}

async function serveHealth(
  { healthListen }: CsiOptions,
  log: Logger,
  ready: () => string | undefined,
): Promise<void> {
  if (healthListen === undefined) return;
  const at = healthListen.lastIndexOf(":");
  const listen = { host: healthListen.slice(0, at), port: Number(healthListen.slice(at + 1)) };
  await startHealthServer({ listen, registry: new Registry(), log, live: () => undefined, ready });
}
