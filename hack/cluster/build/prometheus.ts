// Downloads a prebuilt Prometheus into the cache folder. Go alone is not enough to build it.
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { findInPath } from "../in-path.ts";
import { withLock } from "../lock.ts";
import { ClusterError, type CommandRunner, type Say } from "../run.ts";
import { PROMETHEUS_VERSION } from "../versions.ts";
import { cachesFolder } from "./binaries.ts";
import { fetchReadyBuilt, readyBuiltPorts } from "./ready-built.ts";

const DEADLINE_MS = 10 * 60_000;

/**
 * Fetches Prometheus once and returns its path. Throws {@link ClusterError} if no source has it.
 */
export async function ensurePrometheus(runner: CommandRunner, say: Say): Promise<string> {
  const name = `prometheus-${PROMETHEUS_VERSION}-${process.platform}-${process.arch}`;
  const folder = join(cachesFolder(), "bin", name);
  const program = join(folder, "prometheus");
  if (existsSync(program)) return program;
  const onWait = (): void => say("waiting for another process that fetches Prometheus");
  await withLock(`build/${folder}`, { deadlineMs: DEADLINE_MS, onWait }, async () => {
    if (existsSync(program)) return;
    const scratch = `${folder}.part`;
    rmSync(scratch, { recursive: true, force: true });
    mkdirSync(scratch, { recursive: true });
    const wanted = { name: "prometheus", version: PROMETHEUS_VERSION } as const;
    const found = await fetchReadyBuilt(wanted, scratch, readyBuiltPorts(runner, findInPath), say);
    if (found === undefined) {
      const advice = "install it from https://prometheus.io/download, so that it is in PATH";
      throw new ClusterError("CLUSTER_HOST", `no source has Prometheus: ${advice}`);
    }
    say(`prometheus ${PROMETHEUS_VERSION}: ${found}`);
    renameSync(scratch, folder);
  });
  return program;
}
