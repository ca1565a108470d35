// Command line of the csi-driver program.
import { Command, Option } from "commander";

import { CSI_ABSENCE_SECONDS, csiPaths } from "#api/workload/csi.ts";

/** What the program does. */
export const MODES = ["controller", "node", "all", "keeper"] as const;
/** One of them. */
export type Mode = (typeof MODES)[number];

/** Everything that it can be told. */
export interface CsiOptions {
  readonly mode: Mode;
  /** Of the Unix socket where CSI is answered. */
  readonly socket: string;
  readonly keeperSocket: string;
  readonly node: string;
  readonly registry?: string;
  readonly absenceSeconds: string;
  readonly healthListen?: string;
}

/** The command line of `args`; commander prints help and errors, and ends the process. */
export function parseCommandLine(args: readonly string[]): CsiOptions {
  const folder = csiPaths.folder;
  return new Command("csi-driver")
    .description("Mounts Rawstor volumes in pods: CSI driver csi.rawstor.io and its keeper")
    .addOption(
      new Option("--mode <mode>", "node and keeper need root").choices(MODES).default("all"),
    )
    .option("--socket <path>", "where CSI is answered", `${folder}/${csiPaths.socket}`)
    .option("--keeper-socket <path>", "of the keeper", `${folder}/${csiPaths.keeperSocket}`)
    .addOption(
      new Option("--node <name>", "Kubernetes' name of this node").env("NODE_NAME").default(""),
    )
    .option("--registry <folder>", "node: where the kubelet looks for plugins; unset = none")
    .option("--health-listen <host:port>", "of /healthz, /readyz and /metrics; unset = none")
    .option(
      "--absence-seconds <count>",
      "keeper: volumes end when the driver is away for longer",
      String(CSI_ABSENCE_SECONDS),
    )
    .parse(args, { from: "user" })
    .opts<CsiOptions>();
}
