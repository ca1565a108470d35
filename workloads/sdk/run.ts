// The main program of a function container: reads the environment, serves, and shuts down on
// SIGTERM.
import { errorReasons } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import type { FunctionConfig } from "#api/workload/oaas/programs/function.ts";
import {
  FUNCTION_ENV,
  parseFunctionEnv,
  SERVED_MESSAGE,
} from "#api/workload/oaas/programs/function.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";
import { startTracing } from "#workloads/platform/tracing/index.ts";

import type { Admit } from "./admission.ts";
import { ObjectClient } from "./object-client.ts";
import { serveFunctions, type FunctionHandlers, type ServeOptions } from "./serve.ts";

/** How long shutdown waits for running calls if the environment sets no call timeout. */
const GRACE_MS = 30_000;
/** The time that shutdown has after that, to close the client and flush the traces. */
const CLOSING_MS = 5_000;
/**
 * How long requests wait for the first connection to the data service. Knative calls a pod as soon
 * as it listens, which can be before the NetworkPolicy of the data pods admits its address.
 */
const FIRST_CONNECTION_MS = 10_000;

/** The argument of the function that creates the handlers of a program. */
export interface ProgramContext {
  /** The settings that the program has read from its environment. */
  readonly config: FunctionConfig;
  /**
   * Returns the client of the class's data service, which all handlers share. Throws if
   * `ODGM_SERVICE` is not set.
   */
  objects(): ObjectClient;
}

/** The environment and the arguments of a function program. */
export interface ProgramOptions {
  /** Usually `process.env`. The operator sets the variables that the program reads. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Usually `process.argv`. With `--help`, the program prints its variables and serves nothing. */
  readonly args: readonly string[];
  /**
   * Milliseconds that shutdown waits for running calls, if they can outlast the function's timeout.
   */
  readonly longestCallMs?: number;
  /** Admits calls if the environment names no authorities. @internal */
  readonly admit?: Admit | undefined;
  /** Set if the handlers are the methods of a class. @internal */
  readonly runner?: ServeOptions["runner"];
}

/**
 * Serves functions over gRPC on `HTTP_PORT`, and resolves once the server listens. Call it once,
 * from the main module. `service` names the program in its log.
 *
 * In a class with rules, it refuses calls that come from neither a gateway nor a data pod of the
 * class. On SIGTERM it lets the running calls finish and ends the process. It ends the process with
 * code 2 if the environment is invalid, and with code 1 if the server cannot start.
 *
 * @example
 * ```ts
 * import { jsonAnswer, runFunctions } from "oaas/functions";
 *
 * await runFunctions("hello", { env: process.env, args: process.argv }, ({ objects }) => ({
 *   hello: async (call) => {
 *     const ref = { class: call.class, partition: call.partition, object: call.object ?? "guest" };
 *     const { value } = await objects().getValue(ref, "name", { timeoutMs: call.remainingMs });
 *     return jsonAnswer({ hello: value === undefined ? "you" : Buffer.from(value).toString() });
 *   },
 * }));
 * ```
 */
export async function runFunctions(
  service: string,
  about: ProgramOptions,
  handlersOf: (context: ProgramContext) => FunctionHandlers,
): Promise<void> {
  const log = createLogger({ service, level: "info", format: "json" });
  if (about.args.includes("--help")) {
    process.stdout.write(
      `${service}: functions over gRPC (oprc.OprcFunction)\n` +
        `  ${FUNCTION_ENV.port}=8080        port\n` +
        `  ${FUNCTION_ENV.odgmService}=HOST:PORT  data service of the class\n` +
        `  ${FUNCTION_ENV.callTimeoutMs}=${GRACE_MS}  longest call; waited for at the end\n`,
    );
    return;
  }
  const parsed = parseFunctionEnv(about.env);
  if (parsed.kind === "invalid") {
    for (const problem of parsed.problems) process.stderr.write(`${service}: ${problem}\n`);
    endProcess(2);
  }
  const { config } = parsed;
  let client: ObjectClient | undefined;
  const objects = (): ObjectClient => {
    if (config.odgmService === undefined) throw new Error(`${FUNCTION_ENV.odgmService} is not set`);
    client ??= new ObjectClient({
      address: config.odgmService,
      firstConnectionMs: FIRST_CONNECTION_MS,
    });
    return client;
  };
  const flush = await startTracing(about.env, config.class ?? service, log);
  try {
    const { port, host, callTimeoutMs = GRACE_MS } = config;
    const graceMs = Math.max(callTimeoutMs, about.longestCallMs ?? 0);
    const listen = { port, ...(host === undefined ? {} : { host }) };
    // parseFunctionEnv gives no trust without a class.
    const trust = config.trust && { ...config.trust, class: config.class ?? "" };
    const revision = about.env[FUNCTION_ENV.revision];
    const options = { ...listen, log, trust, revision, admit: about.admit, runner: about.runner };
    const starting = serveFunctions(handlersOf({ config, objects }), options);
    exitOnSignal({
      steps: starting.then((server) => [
        { name: "server", run: () => server.close(graceMs) },
        { name: "objects", run: () => client?.close() },
        ...flush,
      ]),
      boundMs: graceMs + CLOSING_MS,
      log,
    });
    const server = await starting;
    log.info(SERVED_MESSAGE, { port: server.port });
  } catch (cause: unknown) {
    log.error("the functions did not start", { error: errorReasons(cause) });
    endProcess(1);
  }
}
