// Serves the methods of a compiled class as functions, which work on the objects of the cluster.
import { readFile } from "node:fs/promises";

import { errorMessage } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { callTimeoutOf } from "#api/workload/oaas/classes/code.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { withOwnAlarmsOnly } from "#workloads/sdk/classes/state/alarms.ts";
import { callableMethods, timeoutOf } from "#workloads/sdk/classes/api/decorators.ts";
import { classHandlers } from "#workloads/sdk/classes/host/host.ts";
import { GridWorld } from "#workloads/sdk/classes/host/grid-world.ts";
import { classWarnings } from "#workloads/sdk/classes/host/warnings.ts";
import { runFunctions, type Admit } from "#workloads/sdk/index.ts";

import { processLimitsOf } from "./crashes/process-limits.ts";
import { startWatchdog } from "./crashes/watchdog.ts";
import { describerOf } from "./describe.ts";
import { isIsolated } from "./isolation.ts";
import { loadClass } from "./load.ts";
import { readCodeHash } from "./module-folder.ts";
import { classLogger } from "./unhandled.ts";

const GATEWAY = "gateway.oaas-system.svc:8080";
/** Names the namespace in which an address without a namespace is resolved. */
const NAMESPACE_HEADER = "x-oprc-namespace";

/** What a serving process gets from the process that restarts it. */
export interface Supervision {
  /** The handle of the bound socket. */
  readonly socket: object;
  readonly onFirstCall: () => void;
  /** Admits calls in a run without certificates. */
  readonly admit?: Admit;
}

/** Serves the class of the module until a signal or a crash. Resolves once it listens. */
export async function serveClass(
  path: string,
  env: Readonly<Record<string, string | undefined>>,
  { socket, onFirstCall, admit }: Supervision,
): Promise<void> {
  const target = await loadClass(path).catch((cause: unknown) => {
    process.stderr.write(`the class cannot be loaded: ${errorMessage(cause)}\n`);
    endProcess(1);
  });
  const log = classLogger();
  for (const warning of classWarnings(target)) log.warn(warning);
  const timeouts = [...callableMethods(target).values()].map((one) =>
    callTimeoutOf(timeoutOf(one), 0),
  );
  const longestCallMs = Math.max(0, ...timeouts);
  const namespace = env[RUNNER_ENV.namespace];
  const runner = {
    isIsolated: isIsolated(await readFile(path, "utf8")),
    codeHash: await readCodeHash(path),
    describe: describerOf(target, log),
    socket,
    watcher: await startWatchdog(processLimitsOf(env), onFirstCall),
  };
  await runFunctions("class", { env, args: [], longestCallMs, admit, runner }, ({ config }) => {
    const { odgmService, class: cls, trust } = config;
    if (odgmService === undefined || cls === undefined) {
      throw new Error("ODGM_SERVICE and OAAS_CLASS must be set: a class needs its objects");
    }
    const world = new GridWorld({
      dataService: odgmService,
      class: cls,
      gateway: env[RUNNER_ENV.gateway] ?? GATEWAY,
      ...(namespace === undefined ? {} : { namespace, headers: { [NAMESPACE_HEADER]: namespace } }),
      log,
    });
    const handlers = classHandlers(target, world);
    return trust === undefined ? handlers : withOwnAlarmsOnly(handlers, trust.namespace, cls);
  });
}
