// Command line of the csi-driver program.
import { join } from "node:path";

import { Command, InvalidArgumentError, Option } from "commander";

import { ANY_HOST } from "#api/base/index.ts";
import { CSI_ABSENCE_SECONDS, CSI_DRIVER_NAME, csiPaths } from "#api/workload/rawstor/csi.ts";

import { EXIT_WAIT_SECONDS } from "./device/exit-wait.ts";

/** The modes in which the program can run. */
export const MODES = ["controller", "node", "all", "keeper"] as const;
/** One of {@link MODES}. */
export type Mode = (typeof MODES)[number];

/** The command-line options of the driver. */
export interface CsiOptions {
  readonly mode: Mode;
  /** The path of the Unix socket on which CSI is served. */
  readonly socket: string;
  readonly keeperSocket: string;
  readonly node: string;
  readonly registry?: string;
  readonly absenceSeconds: string;
  readonly unusedSeconds: number;
  readonly exitSeconds: number;
  readonly healthListen?: { readonly host: string; readonly port: number };
}

type Flags = Omit<CsiOptions, "socket" | "keeperSocket"> &
  Partial<CsiOptions> & { readonly kubeletDir: string };

/** Parses `args`. For help and errors, commander prints the text and ends the process. */
export function parseCommandLine(args: readonly string[]): CsiOptions {
  const { kubeletDir, ...flags } = new Command("csi-driver")
    .description("Mounts Rawstor volumes in pods: CSI driver csi.rawstor.io and its keeper")
    .addOption(
      new Option("--mode <mode>", "node and keeper need root").choices(MODES).default("all"),
    )
    .option("--kubelet-dir <folder>", "the kubelet's root folder", csiPaths.kubelet)
    .option("--socket <path>", "where CSI is answered; unset = below the kubelet's folder")
    .option("--keeper-socket <path>", "of the keeper; unset = below the kubelet's folder")
    .addOption(
      new Option("--node <name>", "Kubernetes' name of this node").env("NODE_NAME").default(""),
    )
    .option("--registry <folder>", "node: where the kubelet looks for plugins; unset = none")
    .option(
      "--health-listen <host:port>",
      "of /healthz, /readyz and /metrics; unset = none",
      parseListen,
    )
    .option(
      "--absence-seconds <count>",
      "keeper: volumes end when the driver is away for longer",
      String(CSI_ABSENCE_SECONDS),
    )
    .option(
      "--unused-seconds <count>",
      "node: a volume that no pod has had for so long is unstaged",
      parseSeconds,
      120,
    )
    .option(
      "--exit-seconds <count>",
      "node: how long an exit waits for write-backs; keep it 30 below the pod's grace period",
      parseSeconds,
      EXIT_WAIT_SECONDS,
    )
    .parse(args, { from: "user" })
    .opts<Flags>();
  const folder = join(kubeletDir, "plugins", CSI_DRIVER_NAME);
  return {
    socket: join(folder, csiPaths.socket),
    keeperSocket: join(folder, csiPaths.keeperSocket),
    ...flags,
  };
}

function parseSeconds(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError("expected a whole number above 0");
  return Number(text);
}

function parseListen(text: string): NonNullable<CsiOptions["healthListen"]> {
  const [, host, port] = /^\[?(.*?)\]?:(\d{1,5})$/.exec(text) ?? [];
  if (host === undefined || Number(port) > 65_535) {
    throw new InvalidArgumentError("expected HOST:PORT, or :PORT for all addresses");
  }
  return { host: host === "" ? ANY_HOST : host, port: Number(port) };
}
