// The volume side of the operator, mds and real targets on a real API server, all in this process.
// The bed plays the OstTarget controller: it reports each target's address, room and readiness.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { parseOstSettings } from "#api/workload/rawstor/ost.ts";
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import { Manager, systemClock, systemTimers, type Client } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";
import { keepAttachments } from "#operators/rawstor/attachments.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";
import { keepRetainedVolumes } from "#operators/rawstor/retained-volumes.ts";
import { keepSnapshotReaders } from "#operators/rawstor/snapshot-readers.ts";
import { keepStripeMaps } from "#operators/rawstor/stripe-maps.ts";
import { startMds } from "#workloads/mds/program.ts";
import { startOst, type RunningOst } from "#workloads/ost/ost.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { OstClient } from "#workloads/rawstor/index.ts";

const LOOPBACK = { host: "127.0.0.1", port: 0 };

/** One target on a node of its own. */
export class BedTarget {
  readonly name: string;
  readonly #bed: Pick<StorageBed, "cluster" | "folder">;
  readonly #capacityBytes: number;
  #port = 0;
  #running: RunningOst | undefined;

  constructor(bed: Pick<StorageBed, "cluster" | "folder">, name: string, capacityBytes: number) {
    this.#bed = bed;
    this.name = name;
    this.#capacityBytes = capacityBytes;
  }

  /** Starts the target, at its former address if it has run before. */
  async start(): Promise<void> {
    if (this.#running !== undefined) return;
    const dataDir = join(this.#bed.folder, this.name);
    await mkdir(dataDir, { recursive: true });
    const keyFile = join(this.#bed.folder, "key");
    const listen = `127.0.0.1:${this.#port}`;
    const settings = parseOstSettings({ listen, dataDir, keyFile, format: "IfBlank" });
    if (settings.kind !== "ok") throw new Error(JSON.stringify(settings));
    const config = { ...settings.config, capacityBytes: this.#capacityBytes };
    this.#running = await startOst(config, silentLogger);
    this.#port = this.#running.port;
    await this.#report("True");
  }

  async stop(): Promise<void> {
    await this.#running?.close();
    this.#running = undefined;
    await this.#report("False");
  }

  /** The sum of the sizes of its objects. */
  async usedBytes(): Promise<number> {
    const client = new OstClient({ address: { ...LOOPBACK, port: this.#port } });
    try {
      return (await client.info()).usedBytes;
    } finally {
      client.close();
    }
  }

  /** The report always shows an empty disk; the operator subtracts what the maps have promised. */
  async #report(isReady: "True" | "False"): Promise<void> {
    const lastTransitionTime = new Date().toISOString();
    const ready = { type: "Ready", status: isReady, reason: "Available", message: "" };
    const totalBytes = this.#capacityBytes;
    const status = {
      address: `127.0.0.1:${this.#port}`,
      capacity: { totalBytes, usedBytes: 0, availableBytes: totalBytes },
      conditions: [{ ...ready, lastTransitionTime }],
    };
    const patch = ["--subresource=status", "--type=merge", "-p", JSON.stringify({ status })];
    await this.#bed.cluster.kubectl(["patch", "osttarget", this.name, ...patch]);
  }
}

/** The parts that {@link startStorageBed} has started. */
export interface StorageBed {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly folder: string;
  readonly targets: readonly BedTarget[];
  /** host:port */
  readonly mds: string;
  apply(...objects: readonly object[]): Promise<void>;
  /** Stops mds, awaits `meanwhile`, and starts mds again at the same address. */
  withoutMds(meanwhile: () => Promise<void>): Promise<void>;
  stop(): Promise<void>;
}

/** The targets, and whether Kubernetes' own controllers run, which bind claims. */
export interface BedOptions {
  readonly count: number;
  readonly capacityBytes: number;
  readonly hasControllerManager?: boolean;
}

/** Starts everything, with targets `t0`, `t1` and so on. Lost targets are not replaced. */
export async function startStorageBed(
  name: string,
  { count, capacityBytes, hasControllerManager = false }: BedOptions,
): Promise<StorageBed> {
  const cluster = await openControlPlane(name, hasControllerManager);
  await cluster.kubectl(["apply", "--server-side", "-k", "crds"]);
  await waitForCrds(cluster);
  const folder = await mkdtemp(join(tmpdir(), `${name}-`));
  const keyFile = join(folder, "key");
  await writeFile(keyFile, "k".repeat(32));
  const apply = async (...objects: readonly object[]): Promise<void> => {
    const input = objects.map((object) => JSON.stringify(object)).join("\n---\n");
    await cluster.kubectl(["apply", "--server-side", "-f", "-"], { input });
  };
  const targets = Array.from(
    { length: count },
    (_, at) => new BedTarget({ cluster, folder }, `t${at}`, capacityBytes),
  );
  await apply(...targets.map(manifestOf));
  await Promise.all(targets.map((target) => target.start()));
  const listens = { listen: LOOPBACK, healthListen: LOOPBACK };
  const settings = { kubeconfig: cluster.kubeconfigPath, keyFile, node: "mds", admit: [] };
  let mds = await startMds({ ...listens, ...settings }, silentLogger);
  const withoutMds = async (meanwhile: () => Promise<void>): Promise<void> => {
    const listen = { ...LOOPBACK, port: mds.port };
    await mds.close(100);
    try {
      await meanwhile();
    } finally {
      mds = await startMds({ ...listens, listen, ...settings }, silentLogger);
    }
  };
  const manager = operatorOn(cluster);
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  const stop = async (): Promise<void> => {
    stopping.abort();
    await running;
    await mds.close(100);
    await Promise.all(targets.map((target) => target.stop()));
    await cluster.down();
    await rm(folder, { recursive: true });
  };
  const { client } = manager;
  return {
    cluster,
    client,
    folder,
    targets,
    mds: `127.0.0.1:${mds.port}`,
    apply,
    withoutMds,
    stop,
  };
}

function manifestOf({ name }: BedTarget): object {
  const spec = { nodeName: `node-${name}`, path: "/var/lib/rawstor/disks/a" };
  return { apiVersion: "rawstor.io/v1alpha1", kind: "OstTarget", metadata: { name }, spec };
}

function operatorOn(cluster: Cluster): Manager {
  const log = memoryLogger();
  const manager = new Manager({
    name: "rawstor-operator",
    identity: "pod-0",
    cluster: { kind: "kubeconfig", path: cluster.kubeconfigPath },
    logger: log,
  });
  const port = new OperatorVolumePort(manager.client);
  const replaceAfterMs = 3_600_000;
  const parts = { port, log, clock: systemClock, timers: systemTimers };
  manager.add(rawstorVolumeController({ replaceAfterMs }, port));
  keepRetainedVolumes(manager, { ...parts, replaceAfterMs });
  keepStripeMaps(manager, parts);
  keepSnapshotReaders(manager, parts);
  keepAttachments(manager, { ...parts, forceDeletePods: true });
  return manager;
}
