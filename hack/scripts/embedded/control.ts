// Finds the supervisor of an embedded platform and gives it orders. They go to a loopback port
// with a secret, because a process id may belong to another program after a reboot.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { assertClusterName } from "#hack/cluster/engines/local/layout.ts";

/** The repository root. */
export const ROOT = join(import.meta.dirname, "..", "..", "..");
/** Inside the checkout, so that the example's imports resolve to its node_modules. */
const BASE = join(ROOT, ".build", "embedded");
const ORDER_TIMEOUT_MS = 180_000;

/** `serve` starts `oaas dev` unless it runs, `kill` ends it by SIGKILL, `stop` ends everything. */
export type Order = "serve" | "kill" | "stop";

/** The supervisor's answer to every order. */
export interface Status {
  readonly gateway: string;
  /** Absent if the console has not started. */
  readonly console?: string | undefined;
  /** How many charges the mock provider has made. */
  readonly charges: number;
}

/** Marks an answer as a supervisor's. */
export const SUPERVISOR_HEADER = "oaas-supervisor";

/** The files of one platform. */
export interface Paths {
  readonly home: string;
  readonly project: string;
  readonly log: string;
  /** Holds the secret URL of the supervisor, which stops when the file is removed. */
  readonly control: string;
}

/** Throws if `name` cannot name a cluster. */
export function pathsOf(name: string): Paths {
  assertClusterName(name);
  const home = join(BASE, name);
  return {
    home,
    project: join(home, "shop"),
    log: join(home, "oaas.log"),
    control: join(home, "control"),
  };
}

/** The platforms of this checkout, running or left over. */
export function embeddedNames(): readonly string[] {
  return existsSync(BASE) ? readdirSync(BASE) : [];
}

/** Resolves when the order is carried out; to undefined if no supervisor runs. */
export async function sendOrder({ control }: Paths, order: Order): Promise<Status | undefined> {
  if (!existsSync(control)) return undefined;
  const url = `${readFileSync(control, "utf8")}/${order}`;
  const signal = AbortSignal.timeout(ORDER_TIMEOUT_MS);
  const answer = await fetch(url, { method: "POST", signal }).catch((cause: unknown) => {
    // The port is closed, or its new owner does not speak HTTP.
    if (cause instanceof TypeError) return undefined;
    throw cause;
  });
  if (answer?.headers.has(SUPERVISOR_HEADER) !== true) return undefined;
  if (!answer.ok) throw new Error(await answer.text());
  return (await answer.json()) as Status;
}

/** Stops the platform, and deletes its copy of the shop with the data. */
export async function removeEmbedded(name: string): Promise<void> {
  const paths = pathsOf(name);
  await sendOrder(paths, "stop");
  await rm(paths.home, { recursive: true, force: true, maxRetries: 10 });
}
