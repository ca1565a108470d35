// Gateway and object grid in this process, on loopback, with the state in a folder of the project.
import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { callTimeoutOf, METHOD_TIMEOUT_MS_MAX } from "#api/workload/code.ts";
import { GATEWAY_ENV, GATEWAY_ENV_PREFIX, parseGatewayEnv } from "#api/workload/gateway.ts";
import { ODGM_ENV, parseOdgmEnv } from "#api/workload/odgm.ts";
import type { ObjectIds } from "#api/workload/object-ids.ts";
import { startGateway } from "#workloads/gateway/program.ts";
import { startOdgm } from "#workloads/odgm/process/odgm.ts";
import type { ShutdownStep } from "#workloads/platform/shutdown/index.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import type { ServedClass } from "./collection.ts";
import { collectionOf } from "./collection.ts";

const LOOPBACK = "127.0.0.1";
/** Calls under way at the end get so long. */
const GRACE_MS = 1000;

/** What serves the classes of a project. */
export interface Platform {
  readonly port: number;
  /** host:port of the data service. */
  readonly dataService: string;
  /** Serves a class from now on instead of what it was under its name. */
  serve(served: ServedClass): Promise<void>;
  /** To be run in this order. */
  readonly shutdown: readonly ShutdownStep[];
}

/** Starts both. Throws Problem if the port is taken or another process uses the folder. */
export async function startPlatform(options: {
  readonly dataDir: string;
  readonly port: number;
  readonly log: Logger;
  readonly onStoreFailure: (cause: unknown) => void;
}): Promise<Platform> {
  const { dataDir, port, log, onStoreFailure } = options;
  const grid = parseOdgmEnv({
    [ODGM_ENV.dataDir]: dataDir,
    [ODGM_ENV.listen]: `${LOOPBACK}:0`,
    [ODGM_ENV.format]: "true",
  });
  if (grid.kind === "invalid") throw new Error(grid.problems.join("\n"));
  const odgm = await startOdgm({
    config: grid.config,
    log,
    version: "dev",
    onStoreFailure,
  }).catch((cause: unknown) => {
    const advice = errorMessage(cause).includes("in use by another process")
      ? `end the other "${command("dev")}" of this project`
      : `check the permissions and the free space of ${dataDir}`;
    throw new Problem(`the state cannot be opened: ${errorMessage(cause)}`, advice, { cause });
  });
  const dataService = `${LOOPBACK}:${odgm.ports.grpc}`;
  const entry = parseGatewayEnv({
    [GATEWAY_ENV_PREFIX + GATEWAY_ENV.listen]: `${LOOPBACK}:${port}`,
    [GATEWAY_ENV_PREFIX + GATEWAY_ENV.odgm]: dataService,
    // This gateway has no table of methods; odgm enforces the timeout of each.
    [GATEWAY_ENV_PREFIX + GATEWAY_ENV.requestTimeoutMs]: String(
      callTimeoutOf(METHOD_TIMEOUT_MS_MAX, 0),
    ),
  });
  if (entry.kind === "invalid") throw new Error(entry.problems.join("\n"));
  // As in a cluster: stored data keeps its rule, and a new class has Exact ids.
  const objectIdsOf = (cls: string): ObjectIds => odgm.objectIdsOf(cls) ?? "Exact";
  const targets = { ...entry.config.targets, findsPartitions: true, objectIdsOf };
  const gateway = await startGateway({ ...entry.config, targets }, log).catch((cause: unknown) => {
    const advice = `take another port: ${command(`dev --port ${port + 1}`)}`;
    throw new Problem(`port ${port}: ${errorMessage(cause)}`, advice, { cause });
  });
  return {
    port: gateway.port,
    dataService,
    serve: async (served) => await odgm.serve(collectionOf(served, objectIdsOf(served.name))),
    shutdown: [{ name: "gateway", run: () => gateway.close(GRACE_MS) }, ...odgm.shutdown],
  };
}
