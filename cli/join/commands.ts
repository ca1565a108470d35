// The command `oaas join`. It reads the UIDs of both clusters and writes manifests to files.
import { mkdir, writeFile } from "node:fs/promises";
import { join as joinPath } from "node:path";

import { InvalidArgumentError, Option, type Command } from "commander";

import { errorMessage } from "#api/base/index.ts";
import { OAAS_SYSTEM_NAMESPACE } from "#api/meta/index.ts";
import { isNamespace } from "#api/workload/oaas/classes/class-address.ts";

import { Problem } from "../problem.ts";
import type { Join } from "./manifests.ts";

const PARTS = ["site", "hub"] as const;

interface JoinFlags {
  readonly namespace: readonly string[];
  readonly peerAddress?: string;
  readonly gatewayAddress?: string;
  readonly hub?: string;
  readonly context?: string;
  readonly site?: string;
  readonly siteContext?: string;
  readonly out?: string;
  readonly print?: (typeof PARTS)[number];
}

/** Adds the command to the program. */
export function addJoinCommand(program: Command): void {
  program
    .command("join")
    .description("writes the manifests that join another cluster to a hub")
    .argument("<name>", "name of that cluster's Environment", nameOf)
    .requiredOption("-n, --namespace <name>", "where the hub may deploy; repeatable", addNamespace)
    .option("--peer-address <host:port>", "where other clusters reach its relay", addressOf)
    .option("--gateway-address <host:port>", "where callers reach its gateway", addressOf)
    .option("--context <name>", "context of the hub in the kubeconfig")
    .addOption(
      new Option("--hub <uid>", "UID of the hub's namespace kube-system, instead of reading it")
        .argParser(uidOf)
        .conflicts("context"),
    )
    .option("--site-context <name>", "context of the joining cluster in the kubeconfig")
    .addOption(
      new Option("--site <uid>", "UID of that cluster's kube-system, instead of reading it")
        .argParser(uidOf)
        .conflicts("siteContext"),
    )
    .option("--out <folder>", "write site.yaml and hub.yaml into this folder")
    .addOption(
      new Option("--print <part>", "print the manifests for one of the two clusters")
        .choices(PARTS)
        .conflicts("out"),
    )
    .action(runJoin);
}

async function runJoin(name: string, flags: JoinFlags): Promise<void> {
  const { out, print, peerAddress, gatewayAddress } = flags;
  if (out === undefined && print === undefined) {
    const advice = "add --out FOLDER, or --print site or --print hub";
    throw new Problem("the site and the hub get different manifests", advice);
  }
  const { manifestText, pruneCommand } = await import("./manifests.ts");
  const join: Join = {
    name,
    ...(await clustersOf(flags)),
    namespaces: flags.namespace,
    addresses: {
      ...(peerAddress === undefined ? {} : { peerAddress }),
      ...(gatewayAddress === undefined ? {} : { gatewayAddress }),
    },
  };
  if (peerAddress === undefined) {
    process.stderr.write("warning: without --peer-address no class can span this cluster\n");
  }
  if (print !== undefined) process.stdout.write(manifestText(join, print));
  if (out === undefined) return;
  for (const part of PARTS) {
    const path = joinPath(out, `${part}.yaml`);
    try {
      await mkdir(out, { recursive: true });
      await writeFile(path, manifestText(join, part));
    } catch (cause) {
      const text = `${path} cannot be written: ${errorMessage(cause)}`;
      throw new Problem(text, "choose another folder with --out", { cause });
    }
    process.stdout.write(`wrote ${path}, to be applied in the ${part}\n`);
  }
  const when = "after applying site.yaml, end the rights of earlier joins in the site with";
  process.stdout.write(`${when}:\n  ${pruneCommand(join)}\n`);
}

async function clustersOf(flags: JoinFlags): Promise<Pick<Join, "hub" | "site">> {
  if (flags.site === undefined && flags.siteContext === undefined) {
    const advice = "add --site-context NAME, or --site UID";
    throw new Problem("the hub must know the UID of the cluster that joins", advice);
  }
  const hub = flags.hub ?? (await readClusterUid(flags.context));
  const site = flags.site ?? (await readClusterUid(flags.siteContext));
  if (site !== hub) return { hub, site };
  const advice = "name the hub with --context, and the other cluster with --site-context";
  throw new Problem("the site and the hub are the same cluster", advice);
}

async function readClusterUid(context: string | undefined): Promise<string> {
  const [{ CoreV1Api }, { openCluster }, { clusterProblem }] = await Promise.all([
    import("@kubernetes/client-node"),
    import("../cluster/kubeconfig.ts"),
    import("../cluster/connection.ts"),
  ]);
  const { config } = openCluster(context);
  const { metadata } = await config
    .makeApiClient(CoreV1Api)
    .readNamespace({ name: "kube-system" })
    .catch((cause: unknown) => {
      throw clusterProblem(config, cause);
    });
  if (metadata?.uid !== undefined) return metadata.uid;
  throw new Problem("the namespace kube-system has no UID", "give the UIDs with --hub and --site");
}

function nameOf(text: string): string {
  if (isNamespace(text)) return text;
  throw new InvalidArgumentError("write up to 63 lower-case letters, digits and inner dashes.");
}

/** With rights in a system namespace, a hub could rewrite the ConfigMap that names it. */
function addNamespace(text: string, before: readonly string[] | undefined): readonly string[] {
  if (text === OAAS_SYSTEM_NAMESPACE || text.startsWith("kube-")) {
    throw new InvalidArgumentError("name a namespace of packages, not one of the system.");
  }
  return [...new Set([...(before ?? []), nameOf(text)])];
}

function addressOf(text: string): string {
  const [, port] = /^(?:\[[\da-f:.]+\]|[a-z\d](?:[-a-z\d.]*[a-z\d])?):(\d{1,5})$/i.exec(text) ?? [];
  if (Number(port) >= 1 && Number(port) <= 65_535) return text;
  throw new InvalidArgumentError("write HOST:PORT, such as edge.example.com:8444.");
}

function uidOf(text: string): string {
  if (/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(text)) return text;
  const source = "kubectl get namespace kube-system -o jsonpath={.metadata.uid}";
  throw new InvalidArgumentError(`write what this prints in that cluster: ${source}`);
}
