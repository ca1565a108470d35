// Entry of the gateway image, and of `npm run workload -- gateway`. Flags are turned into the names
// of api/workload/oaas/programs/gateway.ts and win over the environment; everything else is in
// program.ts, or in relay/program.ts for a relay.
import { Command } from "commander";

import { errorReasons, type Logger } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import type { GatewayConfig } from "#api/workload/oaas/programs/gateway.ts";
import {
  GATEWAY_ENV,
  GATEWAY_ENV_PREFIX,
  parseGatewayEnv,
} from "#api/workload/oaas/programs/gateway.ts";
import { parseRelayEnv, type RelayConfig } from "#api/workload/oaas/programs/relay.ts";
import { tuneEngineForCalls } from "#workloads/platform/functions/index.ts";
import { batchedWrite, createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";
import { startTracing } from "#workloads/platform/tracing/index.ts";

import { startGateway } from "./program.ts";
import { DRAIN_MS_MAX } from "./relay/drain.ts";
import { startRelay } from "./relay/program.ts";

/**
 * How long running calls may take after SIGTERM; less than the pod's grace period
 * (config/gateway/deployment.yaml). The process exits as soon as the last one ends.
 */
const GRACE_MS = 300_000;
const SHUTDOWN_MS = 305_000;
/** The drain and its last bytes; less than the 30 seconds that remain after the preStop hook. */
const RELAY_SHUTDOWN_MS = DRAIN_MS_MAX + 7_000;

tuneEngineForCalls();

const command = new Command("gateway")
  .description("REST and gRPC entry to OaaS objects and functions, on one port")
  .option("--listen <host:port>", "REST (HTTP/1.1, h2c) and gRPC")
  .option("--public-listen <host:port>", "the same for proxies: ignores the identity headers")
  .option("--tls-listen <host:port>", "the same over TLS (port 8443); needs --server-cert-dir")
  .option("--server-cert-dir <folder>", "tls.crt and tls.key of the TLS port, reloaded on change")
  .option("--health-listen <host:port>", "health and metrics")
  .option("--odgm <host:port>", "standalone: send all calls to this odgm (loopback)")
  .option("--routes <file>", "routes.json: initial routing table, reloaded when it changes")
  .option("--routing <host:port>", "the operator's RoutingService")
  .option("--routing-identity <uri>", "URI SAN that the routing server must have")
  .option("--routing-identity-file <file>", "file with that URI SAN")
  .option("--environment <name>", "preferred site of classes that have several in this cluster")
  .option("--tls-dir <folder>", "ca.crt, tls.crt and tls.key for links and routing")
  .option("--insecure", "plaintext links; only if every listener is on loopback")
  .option("--request-timeout-ms <ms>", "default timeout of a call (30000)")
  .option("--max-payload-bytes <bytes>", "largest body and message (4194304)")
  .option("--max-connections <n>", "client connections at a time (10000)")
  .option("--max-incoming-bytes <bytes>", "memory for unfinished bodies (1/6 of the memory limit)")
  .option("--idle-timeout-ms <ms>", "how long an idle HTTP/1.1 connection is kept (75000)")
  .option("--max-watches <n>", "streams of watches at a time (5000)")
  .option("--retry-attempts <n>", "retries of calls that are safe to repeat (2)")
  .option("--retry-backoff-ms <ms>", "delay before the first retry (25)")
  .option("--cors-origins <list>", "web origins that may call: https://HOST, ..., or * (none)")
  .option("--cors-credentials", "accept cookies from these origins; not with *")
  .option("--check-origins", "refuse calls and writes from web pages of unlisted origins")
  .option("--sockets", "accept WebSockets at /api/live, each for all streams of a client")
  .option("--sandbox-responses", "forbid browsers to run scripts in responses")
  .option("--public-url <url>", "the address in the URL that an http method sees (the Host header)")
  .option("--trusted-proxies <list>", "CIDR ranges whose X-Forwarded-For is believed (none)")
  .option("--relay-targets <file>", "run as the relay to the members in this file (port 8444)")
  .option("--log-level <level>", "debug, info, warn or error")
  .option("--log-format <format>", "json or plain")
  .addHelpText(
    "after",
    `\nEvery flag has an environment name, ${GATEWAY_ENV_PREFIX}LISTEN for --listen and so on.\n` +
      `Also read: ${GATEWAY_ENV_PREFIX}${GATEWAY_ENV.httpPort} and ` +
      `${GATEWAY_ENV_PREFIX}${GATEWAY_ENV.metricsPort}, as upstream's chart sets them.`,
  )
  .parse();

function fromFlags(): Record<string, string> {
  const env: Record<string, string> = {};
  for (const [name, value] of Object.entries(command.opts<Record<string, string | boolean>>())) {
    const flag = name.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();
    env[GATEWAY_ENV_PREFIX + flag] = String(value);
  }
  return env;
}

async function runGateway(config: GatewayConfig, log: Logger): Promise<void> {
  const flush = await startTracing(process.env, "gateway", log);
  const starting = startGateway(config, log);
  exitOnSignal({
    steps: starting.then((gateway) => [
      { name: "gateway", run: () => gateway.close(GRACE_MS) },
      ...flush,
    ]),
    boundMs: SHUTDOWN_MS,
    log,
  });
  const gateway = await starting;
  const { port, publicPort, tlsPort, healthPort } = gateway;
  log.info("gateway serves", { port, publicPort, tlsPort, healthPort });
}

async function runRelay(config: RelayConfig, log: Logger): Promise<void> {
  const starting = startRelay(config, log);
  exitOnSignal({
    steps: starting.then((relay) => [{ name: "relay", run: () => relay.close() }]),
    boundMs: RELAY_SHUTDOWN_MS,
    log,
  });
  const { port, healthPort } = await starting;
  log.info("relay serves", { port, healthPort });
}

const env = { ...process.env, ...fromFlags() };
const parsed = parseRelayEnv(env) ?? parseGatewayEnv(env);
if (parsed.kind === "invalid") {
  for (const problem of parsed.problems) process.stderr.write(`gateway: ${problem}\n`);
  endProcess(2);
}
const { config } = parsed;
const service = "targetsFile" in config ? "relay" : "gateway";
const log = createLogger({
  service,
  level: config.logLevel,
  format: config.logFormat,
  write: batchedWrite(),
});
try {
  await ("targetsFile" in config ? runRelay(config, log) : runGateway(config, log));
} catch (cause: unknown) {
  log.error(`the ${service} did not start`, { error: errorReasons(cause) });
  endProcess(1);
}
