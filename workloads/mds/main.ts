// Entry of the mds image, and of `npm run workload -- mds`.
import { hostname } from "node:os";

import { Command, InvalidArgumentError } from "commander";

import { ANY_HOST, errorMessage } from "#api/base/index.ts";
import { endProcess, endWhenIdle } from "#api/node/exit.ts";
import { mdsPorts } from "#api/workload/rawstor/mds.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import { startMds, type Endpoint, type MdsConfig } from "./program.ts";
import { reconstruct, type ReconstructFlags } from "./reconstruct/command.ts";

/** The shutdown times stay below the pod's grace period of 30 s. */
const GRACE_MS = 10_000;
const SHUTDOWN_MS = 25_000;
const isInPod = process.env["KUBERNETES_SERVICE_HOST"] !== undefined;

function parseEndpoint(text: string): Endpoint {
  const match = /^(.*):(\d{1,5})$/.exec(text);
  const port = Number(match?.[2]);
  if (match === null || port > 65_535) throw new InvalidArgumentError("HOST:PORT is wanted");
  const host = match[1]?.replace(/^\[(.*)\]$/, "$1") ?? "";
  return { host: host === "" ? ANY_HOST : host, port };
}

function parseList(text: string): readonly string[] {
  const names = text.split(",").map((name) => name.trim());
  const bad = names.find((name) => !/^[a-z0-9.-]+\/[a-z0-9.-]+$/.test(name));
  if (bad !== undefined) throw new InvalidArgumentError(`"${bad}" is not NAMESPACE/NAME`);
  return names;
}

function parseNames(text: string): readonly string[] {
  const names = text.split(",").map((name) => name.trim());
  const bad = names.find((name) => !/^[a-z0-9][a-z0-9.-]*$/.test(name));
  if (bad !== undefined) throw new InvalidArgumentError(`"${bad}" is no name`);
  return names;
}

const command = new Command("mds")
  .description("Metadata service of Rawstor: copies of volumes, and leases to write")
  .option("--listen <host:port>", "gRPC rawstor.v1.Mds", parseEndpoint, {
    host: "127.0.0.1",
    port: mdsPorts.grpc,
  })
  .option("--health-listen <host:port>", "health and metrics", parseEndpoint, {
    host: "127.0.0.1",
    port: mdsPorts.health,
  })
  .requiredOption("--key-file <file>", "file with the key of the cluster's targets")
  .option("--tls-folder <folder>", "certificates for mutual TLS; default: clear text")
  .option("--require-tls", "refuse clients that speak clear text, as older versions do", false)
  .option("--node <name>", "node that it runs on", hostname())
  .option(
    "--admit <accounts>",
    "ServiceAccounts that may use all volumes: NAMESPACE/NAME,...",
    parseList,
    [],
  )
  .option(
    "--admit-own-namespace <accounts>",
    "ServiceAccounts that may use only the volumes of their namespace, even if --admit names them",
    parseList,
    [],
  )
  .option("--kubeconfig <file>", "cluster with the maps; default: its own")
  .hook("preAction", (program) => {
    if (isInPod || program.opts<MdsConfig>().kubeconfig !== undefined) return;
    program.error("error: --kubeconfig is needed outside of a cluster");
  })
  .action(serve);

command
  .command("reconstruct")
  .description("Restores RawstorMaps from the records of all targets")
  .option("--write", "store the maps; otherwise they are only listed")
  .option("--without <targets>", "targets that are lost for good: NAME,...", parseNames, [])
  .option("--volume <ids>", "only these volumes: ID,...", parseNames, [])
  .action(async (_: unknown, own: Command) => {
    process.exitCode = await reconstruct(own.optsWithGlobals<ReconstructFlags>());
  });
await command.parseAsync();
endWhenIdle();

async function serve(config: MdsConfig): Promise<void> {
  const log = createLogger({ service: "mds", level: "info", format: isInPod ? "json" : "plain" });
  try {
    const starting = startMds(config, log);
    const steps = starting.then((mds) => [{ name: "mds", run: () => mds.close(GRACE_MS) }]);
    exitOnSignal({ steps, boundMs: SHUTDOWN_MS, log });
    const { port } = await starting;
    log.info("mds serves", { port });
  } catch (cause: unknown) {
    log.error("mds did not start", { error: errorMessage(cause) });
    endProcess(1);
  }
}
