// The program `ost nbd`: exports one volume over NBD until a signal. It uses the image of the
// targets, which the operator already knows, but none of their code.
import { Command, InvalidArgumentError } from "commander";
import { Registry } from "prom-client";

import { errorReasons } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { parseHostPort, type HostPort } from "#api/workload/host-port.ts";
import { NBD_COMMAND, nbdPorts } from "#api/workload/rawstor/nbd.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import { VolumeExport, type ExportConfig } from "./export.ts";

/** The time limit of the shutdown, below the pod's grace period of 30 s. */
const SHUTDOWN_MS = 25_000;

function parseListen(text: string): HostPort {
  const found = parseHostPort(text);
  if (found === undefined) throw new InvalidArgumentError("HOST:PORT is wanted");
  return found;
}

function buildCommand(): Command {
  const local = (port: number): HostPort => ({ host: "127.0.0.1", port });
  return new Command(`ost ${NBD_COMMAND}`)
    .description("Exports a Rawstor volume over NBD, with TLS and a pre-shared key")
    .requiredOption("--volume-id <uuid>", "the volume")
    .requiredOption("--mds <host:port>", "address of mds")
    .requiredOption("--psk-file <file>", "pre-shared keys, as lines USER:HEX")
    .requiredOption("--node <name>", "node that it runs on")
    .requiredOption("--pod <namespace/name>", "its pod, which the volume's attachment records")
    .option("--name <name>", "name of the export, besides the empty one", "")
    .option("--read-only", "refuse writes, and admit several clients", false)
    .option("--require-client-name", "refuse writers without the export name /CLIENT", false)
    .option("--token-file <file>", "token of its ServiceAccount for mds")
    .option("--tls-folder <folder>", "certificates for mds; default: clear text")
    .option("--listen <host:port>", "NBD", parseListen, local(nbdPorts.nbd))
    .option("--health-listen <host:port>", "health", parseListen, local(nbdPorts.health));
}

/** Runs the program with the arguments after `nbd`. Exits with 1 if the export fails. */
export async function runExport(args: readonly string[], isInPod: boolean): Promise<void> {
  const command = buildCommand().parse(args, { from: "user" });
  const config = command.opts<ExportConfig & { readonly healthListen: HostPort }>();
  const log = createLogger({ service: "nbd", level: "info", format: isInPod ? "json" : "plain" });
  const exported = new VolumeExport(config, log);
  const run = async (): Promise<void> => {
    const ready = (): string | undefined => exported.notReady;
    await startHealthServer({ listen: config.healthListen, registry: new Registry(), log, ready });
    await exported.run();
  };
  const running = run().catch((cause: unknown) => {
    log.error("cannot export", { error: errorReasons(cause) });
    endProcess(1);
  });
  const stop = (): Promise<void> => {
    exported.stop();
    return running;
  };
  exitOnSignal({ steps: [{ name: "export", run: stop }], boundMs: SHUTDOWN_MS, log });
  await running;
}
