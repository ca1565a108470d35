// A real API server, the operator, mds and four targets, each a process on loopback.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { CustomObjectsApi, KubeConfig } from "@kubernetes/client-node";

import { OST_TARGET } from "#api/rawstor/v1alpha1/index.ts";
import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";
import { keyFile, Scratch, startOst, type OstProcess } from "#test/conformance/ost/ost-process.ts";
import { waitUntil } from "#test/support/wait.ts";
import { KubeMaps } from "#workloads/mds/maps.ts";
import { sharedApiOf } from "#workloads/mds/shared-connections.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const ANY_PORT = "127.0.0.1:0";
/** The heap flag that the images of both programs also use. */
const HEAP_FLAG = "--max-semi-space-size=4";
const MS_PER_TICK = 10;
/**
 * How long the target is reported as down, which is longer than the operator waits to replace it.
 */
const LOST_SINCE_MS = 600_000;

/** The target that gets a copy of nearly every volume and is then lost. */
export const LOST = "t0";
const NAMES = [LOST, "t1", "t2", "t3"];

/** CPU time so far and peak resident memory of a process. */
export interface Usage {
  readonly cpuMs: number;
  readonly peakMiB: number;
}

/** The processes of the scenario. See {@link World.start}; `stop` also cleans up a failed start. */
export class World {
  readonly targets = new Map<string, { readonly ost: OstProcess; readonly dataDir: string }>();
  readonly #scratch = new Scratch();
  readonly #logs = this.#scratch.folder();
  readonly #programs = new Map<string, ChildProcess>();
  #cluster: Cluster | undefined;
  api!: CustomObjectsApi;
  maps: KubeMaps | undefined;
  mdsAddress = "";

  async start(mdsCount: number): Promise<KubeMaps> {
    const cluster = await openControlPlane("heal", false);
    this.#cluster = cluster;
    await cluster.kubectl(["apply", "--server-side", "-k", "crds"]);
    await waitForCrds(cluster);
    const config = new KubeConfig();
    config.loadFromFile(cluster.kubeconfigPath);
    this.api = sharedApiOf(config, CustomObjectsApi);
    const key = ["--key-file", keyFile(this.#logs)];
    for (const name of NAMES) await this.#addTarget(name, key);
    const common = ["--kubeconfig", cluster.kubeconfigPath, "--health-listen", ANY_PORT];
    const own = ["--no-leader-elect", "--ost-image", "unused", "--namespace", "default"];
    this.#run("operator", join(import.meta.dirname, "operator.ts"), [...common, ...own]);
    for (let at = 0; at < mdsCount; at++) {
      const args = [...common, ...key, "--listen", ANY_PORT, "--node", `mds-${at}`];
      this.#run(`mds-${at}`, join(ROOT, "workloads", "mds", "main.ts"), args);
    }
    const port = await waitUntil(() => /mds serves port=(\d+)/.exec(this.logOf("mds-0"))?.[1], {
      what: "mds to serve",
      deadlineMs: 120_000,
    });
    this.mdsAddress = `127.0.0.1:${port}`;
    this.maps = await KubeMaps.open(config, silentLogger);
    return this.maps;
  }

  /** Writes the present space of the running targets to their status, as their controller does. */
  async reportTargets(): Promise<void> {
    for (const [name, { ost }] of this.targets) {
      const answer = await fetch(`http://127.0.0.1:${ost.healthPort}/status`);
      const { capacityBytes, usedBytes, incarnation } = (await answer.json()) as OstStatus;
      const availableBytes = capacityBytes - usedBytes;
      await this.#setStatus(name, {
        address: `127.0.0.1:${ost.port}`,
        incarnation,
        capacity: { totalBytes: capacityBytes, usedBytes, availableBytes },
        conditions: [readyCondition("True", 0)],
      });
    }
  }

  /** Kills {@link LOST} and reports that it has been down for long enough to be replaced. */
  async loseTarget(): Promise<void> {
    this.targets.get(LOST)?.ost.kill("SIGKILL");
    this.targets.delete(LOST);
    const conditions = [readyCondition("False", Date.now() - LOST_SINCE_MS)];
    await this.#setStatus(LOST, { conditions });
  }

  /** The usage of the operator, or of all mds instances: their summed CPU time and highest peak. */
  usageOf(program: "operator" | "mds"): Usage {
    const all = [...this.#programs].filter(([name]) => name.startsWith(program));
    const usages = all.map(([, { pid }]) => {
      const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
      const peakKiB = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
      return { ticks: Number(fields[11]) + Number(fields[12]), peakKiB: Number(peakKiB) };
    });
    return {
      cpuMs: usages.reduce((sum, { ticks }) => sum + ticks * MS_PER_TICK, 0),
      peakMiB: Math.round(Math.max(...usages.map(({ peakKiB }) => peakKiB)) / 1024),
    };
  }

  logOf(program: string): string {
    return readFileSync(join(this.#logs, program), "utf8");
  }

  async stop(): Promise<void> {
    await this.maps?.close();
    for (const child of this.#programs.values()) {
      if (child.kill("SIGKILL")) await once(child, "exit");
    }
    await this.#scratch.clear();
    await this.#cluster?.down();
  }

  async #addTarget(name: string, key: readonly string[]): Promise<void> {
    const dataDir = this.#scratch.folder();
    const ost = await startOst({ dataDir, args: [...key, "--health-listen", ANY_PORT] });
    this.targets.set(name, { ost, dataDir });
    const spec = { nodeName: name, path: "/disk", weight: name === LOST ? 1000 : 1 };
    const body = { apiVersion: "rawstor.io/v1alpha1", kind: "OstTarget", metadata: { name }, spec };
    await this.api.createClusterCustomObject({ ...OST_TARGET, body });
  }

  async #setStatus(name: string, part: object): Promise<void> {
    const stored = (await this.api.getClusterCustomObject({ ...OST_TARGET, name })) as {
      readonly status?: object;
    };
    const body = { ...stored, status: { ...stored.status, ...part } };
    await this.api.replaceClusterCustomObjectStatus({ ...OST_TARGET, name, body });
  }

  #run(name: string, main: string, args: readonly string[]): void {
    const log = openSync(join(this.#logs, name), "w");
    const child = spawn(process.execPath, [HEAP_FLAG, main, ...args], {
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    process.once("exit", () => child.kill("SIGKILL"));
    this.#programs.set(name, child);
  }
}

function readyCondition(status: "True" | "False", sinceMs: number): object {
  const lastTransitionTime = new Date(sinceMs).toISOString().replace(/\.\d+/, "");
  return { type: "Ready", status, reason: "Observed", message: "", lastTransitionTime };
}
