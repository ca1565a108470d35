// Clusters for tests and scripts: `openCluster` brings one up (or finds it up) and hands out a
// handle.
import { createHash } from "node:crypto";

import type { Say } from "./build/binaries.ts";
import type { Cluster, ClusterEngine, ClusterSpec, EngineName } from "./engine.ts";
import { kindEngine } from "./engines/kind.ts";
import { kubeconfigEngine } from "./engines/kubeconfig.ts";
import { localEngine } from "./engines/local/engine.ts";
import { missingPrivilege } from "./engines/local/privileges.ts";
import { hostFiles } from "./files.ts";
export { startMetricsServer, startPrometheus } from "./engines/local/monitoring.ts";
import { clusterNames, clustersOf, stateBase } from "./engines/local/state.ts";
import type { CommandRunner } from "./run.ts";
import { hostRunner } from "./run-host.ts";

export type {
  Cluster,
  ClusterEngine,
  ClusterSpec,
  DiskSpec,
  EngineName,
  KubectlOptions,
  NodeControl,
  PartStatus,
} from "./engine.ts";
export { ClusterError } from "./run.ts";
export type { ClusterErrorCode, CommandResult } from "./run.ts";

/** A cluster to open. Without `engine`: `local` if this is Linux with root, else `kind`. */
export interface OpenOptions extends ClusterSpec {
  readonly engine?: EngineName;
  /** Receives progress lines; by default they go to stderr. */
  readonly say?: Say;
}

/**
 * Starts a cluster or reuses a running one, and waits until it is ready. Throws
 * {@link ClusterError}.
 */
export async function openCluster(options: OpenOptions): Promise<Cluster> {
  const engine = await chooseEngine(options);
  return await engine.up(options);
}

/**
 * Brings up a fresh control plane without nodes for one test file, by default with the controllers
 * of Kubernetes. `name` has at most 13 characters. Throws {@link ClusterError}.
 */
export async function openControlPlane(name: string, controllerManager = true): Promise<Cluster> {
  const options = { controlPlaneOnly: true, fresh: true, controllerManager };
  return await openCluster({ name: nameInCheckout(name), ...options });
}

/** Makes a cluster name unique to this checkout, because others may run the same tests at once. */
export function nameInCheckout(name: string): string {
  return `${name}-${createHash("sha256")
    .update(import.meta.dirname)
    .digest("hex")
    .slice(0, 6)}`;
}

/** The options that decide which engine is used. */
export interface EngineChoice {
  /** An explicit engine, which overrides all other criteria. */
  readonly engine?: EngineName;
  /** If a local cluster of this name exists, the local engine is used. */
  readonly name?: string;
  readonly controlPlaneOnly?: boolean;
  readonly say?: Say;
}

/** The engine that was asked for, or the one that fits this machine. */
export async function chooseEngine(
  options: EngineChoice,
  runner: CommandRunner = hostRunner,
): Promise<ClusterEngine> {
  const say =
    options.say ?? ((line: string): void => void process.stderr.write(`cluster: ${line}\n`));
  switch (options.engine ?? (await fittingEngine(options, runner))) {
    case "local":
      return localEngine({ runner, say });
    case "kind":
      return kindEngine({ runner, say, base: stateBase(), files: hostFiles });
    case "kubeconfig":
      return kubeconfigEngine({ runner, say, base: stateBase(), files: hostFiles });
  }
}

async function fittingEngine(options: EngineChoice, runner: CommandRunner): Promise<EngineName> {
  const { name } = options;
  if (name !== undefined && clusterNames(stateBase()).includes(name)) return "local";
  const linux = process.platform === "linux";
  if (linux && (missingPrivilege() === undefined || options.controlPlaneOnly === true))
    return "local";
  const docker = await runner.run(["docker", "info"], { timeoutMs: 10_000 });
  return docker.code === 0 ? "kind" : "local";
}

/**
 * Removes the local clusters that programs with this `OAAS_CLUSTER_OWNER` have started. This cleans
 * up after programs that ended before they could remove their clusters.
 */
export async function removeClustersOf(owner: string): Promise<void> {
  for (const name of clustersOf(stateBase(), owner)) {
    const engine = await chooseEngine({ engine: "local" });
    await engine.down({ name });
  }
}

/** Names of all local clusters of this user, up or left over. */
export function localClusters(): readonly string[] {
  return clusterNames(stateBase());
}
