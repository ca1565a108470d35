// The options, connection and output that all commands that call a gateway share.
import { Option, type Command } from "commander";

import { printableLines } from "#api/base/index.ts";

import { packageNameOf } from "../project.ts";
import { TOKEN_ENV } from "./credential.ts";
import { parseObjectName, type ObjectName } from "./object-name.ts";
import { withGateway, type GatewayUse, type TargetOptions } from "./target.ts";

/** The help text of an argument that names an object. */
export const OBJECT =
  "CLASS/ID, as in shop.Cart/anna; without the package in the folder of the project";

const TARGET_HELP = {
  namespace: "namespace of the class; default: that of the context",
  gateway: "address of the gateway, http or https; replaces --cluster and --context",
};

/** Adds the options that choose the gateway and the caller. */
export function withTarget(command: Command, help = TARGET_HELP): Command {
  return command
    .option(
      "--cluster",
      "use the cluster of the kubeconfig, also while oaas dev serves this folder",
    )
    .option("--context <name>", "context of the kubeconfig")
    .option("-n, --namespace <name>", help.namespace)
    .option("--gateway <url>", help.gateway)
    .option("--token-file <path>", `file with a token or an API key; default: $${TOKEN_ENV}`)
    .addOption(
      new Option(
        "--service-account <name>",
        'in a cluster, call as this account of the class\'s namespace; default: "default"',
      ).conflicts(["tokenFile", "gateway"]),
    )
    .addOption(
      new Option("--as <caller>", "in oaas dev, call as ISSUER:SUBJECT or anonymous").conflicts([
        "tokenFile",
        "serviceAccount",
      ]),
    )
    .option(
      "--claim <name=value>",
      `a claim of the caller of --as, as text or JSON ('groups=["admins"]'); can be repeated`,
      (claim: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), claim],
    );
}

/** Parses a name within the project of the current folder. Throws Problem. */
export async function nameOf(text: string): Promise<ObjectName> {
  return parseObjectName(text, await packageNameOf(process.cwd()));
}

/** Prints lines. A terminal gets control characters escaped; a pipe gets the text unchanged. */
export function print(text: string): void {
  const shown = process.stdout.isTTY ? printableLines(text) : text;
  process.stdout.write(shown.endsWith("\n") ? shown : `${shown}\n`);
}

/** Runs a command that changes nothing. */
export function reading(options: TargetOptions, run: GatewayUse["run"]): Promise<void> {
  return withGateway(process.cwd(), options, { isWrite: false, run });
}

/** Runs a command that may change objects, and prints which cluster it uses. */
export function writing(options: TargetOptions, run: GatewayUse["run"]): Promise<void> {
  return withGateway(process.cwd(), options, { isWrite: true, run });
}
