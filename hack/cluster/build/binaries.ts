// Provides the programs of sources.ts in the caches folder, once per version and recipe: prebuilt
// if a source has them, otherwise compiled. Each is made in a scratch folder that is then renamed,
// so a folder with the final name is complete even if an earlier attempt crashed.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cachesFolder } from "#controllers/runtime/testing/api-server/releases.ts";
import { findInPath } from "../in-path.ts";
import { withLock } from "../lock.ts";
import { ClusterError, type CommandRunner, type Say } from "../run.ts";
export type { Say } from "../run.ts";
import { compile } from "./compile.ts";
import { FIREWALL } from "./firewall.ts";
import { fetchReadyBuilt, readyBuiltPorts } from "./ready-built.ts";
import { METRICS_SERVER, RECIPES, type Recipe } from "./sources.ts";

export { cachesFolder };

/** The recipes that every cluster needs, and the optional ones that are requested by name. */
const ALL: readonly Recipe[] = [...RECIPES, METRICS_SERVER, FIREWALL];

const PROVIDE_DEADLINE_MS = 50 * 60_000;

/** Gives the absolute path of each program by its name. */
export interface Binaries {
  readonly path: (program: Program) => string;
}

/** Every program that {@link ensureBinaries} provides. */
export type Program =
  | "etcd"
  | "coredns"
  | "metrics-server"
  | "firewall"
  | "kubectl"
  | "kubelet"
  | "kube-apiserver"
  | "kube-controller-manager"
  | "kube-scheduler"
  | "kube-proxy";

/**
 * Makes sure that the programs of these recipes are in the cache folder. Downloads run in parallel,
 * and compilations run one after the other in the order of the recipes.
 */
export async function ensureBinaries(
  runner: CommandRunner,
  say: Say,
  names: readonly Recipe["name"][] = RECIPES.map((recipe) => recipe.name),
): Promise<Binaries> {
  const wanted = ALL.filter((recipe) => names.includes(recipe.name));
  const results = await Promise.allSettled(wanted.map((recipe) => ensure(runner, say, recipe)));
  for (const result of results) if (result.status === "rejected") throw result.reason;
  return binaries();
}

/** Returns the paths of the programs, without checking that they exist. */
export function binaries(): Binaries {
  return {
    path(program) {
      const recipe = ALL.find((one) => one.name === program || one.links.includes(program));
      if (recipe === undefined) throw new ClusterError("CLUSTER_USAGE", `no program ${program}`);
      return join(folderOf(recipe), program);
    },
  };
}

/** Whether the programs of these recipes are in the cache folder. */
export function haveBinaries(names: readonly Recipe["name"][]): boolean {
  return ALL.filter((recipe) => names.includes(recipe.name)).every((recipe) =>
    existsSync(folderOf(recipe)),
  );
}

function folderOf(recipe: Recipe): string {
  const parts = [recipe.version, recipe.main, recipe.ldflags, ...recipe.links];
  const hash = createHash("sha256").update(parts.join("\0")).digest("hex").slice(0, 8);
  const target = `${process.platform}-${process.arch}`;
  return join(cachesFolder(), "bin", `${recipe.name}-${recipe.version}-${hash}-${target}`);
}

async function ensure(runner: CommandRunner, say: Say, recipe: Recipe): Promise<void> {
  const folder = folderOf(recipe);
  if (existsSync(folder)) return;
  const onWait = (): void => say(`waiting for another process that provides ${recipe.name}`);
  await withLock(`build/${folder}`, { deadlineMs: PROVIDE_DEADLINE_MS, onWait }, async () => {
    if (!existsSync(folder)) await provide(runner, say, recipe);
  });
}

async function provide(runner: CommandRunner, say: Say, recipe: Recipe): Promise<void> {
  const startedAt = performance.now();
  const folder = folderOf(recipe);
  const scratch = `${folder}.part`;
  rmSync(scratch, { recursive: true, force: true });
  mkdirSync(scratch, { recursive: true });
  const ports = readyBuiltPorts(runner, findInPath);
  const found = await fetchReadyBuilt(recipe, scratch, ports, say);
  if (found === undefined) await inTurn(() => compile(runner, say, recipe, scratch));
  renameSync(scratch, folder);
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  say(`${recipe.name} ${recipe.version}: ${found ?? "compiled"}, ${seconds} s`);
}

let compiling: Promise<unknown> = Promise.resolve();

/** Runs compilations one at a time, because each uses every core. */
async function inTurn(body: () => Promise<void>): Promise<void> {
  const mine = compiling.then(body, body);
  compiling = mine;
  await mine;
}
