// The life of a function container: environment, log, serve, end on SIGTERM.
import { errorReasons } from "#api/base/index.ts";
import type { FunctionConfig } from "#api/workload/oaas/programs/function.ts";
import { FUNCTION_ENV, parseFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";
import { startTracing } from "#workloads/platform/tracing/index.ts";

import type { Admit } from "./admission.ts";
import { ObjectClient } from "./object-client.ts";
import type { FunctionHandlers, ServeOptions } from "./serve.ts";
import { serveFunctions } from "./serve.ts";

/**
 * Time of calls that are under way when the program ends, where no setting says how long they take.
 */
const GRACE_MS = 30_000;
/** For closing the rest. */
const CLOSING_MS = 5_000;

/** What the handlers of a program are made with. */
export interface ProgramContext {
  readonly config: FunctionConfig;
  /** Data service of the class; throws if the environment names none. */
  objects(): ObjectClient;
}

/** Runs a function program until it is told to end. Call once, from main. */
export async function runFunctions(
  service: string,
  about: {
    readonly env: Readonly<Record<string, string | undefined>>;
    readonly args: readonly string[];
    /** Longest call, if it may exceed what the environment says; shutdown waits for it. */
    readonly longestCallMs?: number;
    /** Admits calls if the environment names no authorities. */
    readonly admit?: Admit | undefined;
    readonly runner?: ServeOptions["runner"];
  },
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
    process.exit(2);
  }
  const { config } = parsed;
  let client: ObjectClient | undefined;
  const objects = (): ObjectClient => {
    if (config.odgmService === undefined) throw new Error(`${FUNCTION_ENV.odgmService} is not set`);
    client ??= new ObjectClient({ address: config.odgmService });
    return client;
  };
  const flush = await startTracing(about.env, config.class ?? service, log);
  try {
    const { port, host, callTimeoutMs = GRACE_MS } = config;
    const graceMs = Math.max(callTimeoutMs, about.longestCallMs ?? 0);
    const listen = { port, ...(host === undefined ? {} : { host }) };
    // parseFunctionEnv gives no trust without a class.
    const trust = config.trust && { ...config.trust, class: config.class ?? "" };
    const options = { ...listen, log, trust, admit: about.admit, runner: about.runner };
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
    log.info("functions are served", { port: server.port });
  } catch (cause: unknown) {
    log.error("the functions did not start", { error: errorReasons(cause) });
    process.exit(1);
  }
}
