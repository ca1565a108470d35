// One volume on real targets behind the real mds, with its worker; all in this process, on
// loopback.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { parseOstSettings } from "#api/workload/rawstor/ost.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { SimulatedDisk } from "#test/support/disk/index.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { waitUntil } from "#test/support/wait.ts";
import { Repair } from "#workloads/mds/repair.ts";
import { addMds } from "#workloads/mds/services.ts";
import { SnapshotWorker } from "#workloads/mds/snapshot-worker.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { Worker } from "#workloads/mds/worker.ts";
import { startOst, type RunningOst } from "#workloads/ost/ost.ts";
import { startGrpcServer, type GrpcServer } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { startOst as startOstProcess, type OstProcess } from "../ost/ost-process.ts";

/** Busy polling would take the processor from the other programs of a test. */
const PROCESS_ARGS = ["--overcommit-percent", "10000", "--spin-microseconds", "0"];

/** The id of the volume. */
export const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
/** The cluster key of the bed's targets. */
export const KEY = Buffer.from("k".repeat(32));
/** The key of a volume on the bed's targets. */
export const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);

/** Options for the targets of a test bed. */
export interface TargetOptions {
  /** Runs each target as a process on a {@link SimulatedDisk}, overcommitted a hundredfold. */
  readonly hasSimulatedDisks?: boolean;
  /** More flags for those processes. */
  readonly args?: readonly string[];
  /** The capacity of a target that runs in this process; that of the file system if absent. */
  readonly capacityBytes?: number;
}

/** A target that can be stopped and started again at the same address. */
export class Target {
  port = 0;
  /** Takes effect at the next start. */
  capacityBytes: number | undefined;
  readonly dataDir: string;
  readonly #keyFile: string;
  readonly #args: readonly string[];
  readonly #disk: SimulatedDisk | undefined;
  #running: RunningOst | undefined;
  #process: OstProcess | undefined;

  constructor(folder: string, options: TargetOptions = {}) {
    this.dataDir = join(folder, "data");
    this.#keyFile = join(folder, "key");
    this.capacityBytes = options.capacityBytes;
    this.#args = options.args ?? [];
    this.#disk = options.hasSimulatedDisks === true ? new SimulatedDisk() : undefined;
  }

  get disk(): SimulatedDisk {
    assert(this.#disk !== undefined, "the bed was started with hasSimulatedDisks");
    return this.#disk;
  }

  /** The running process of a target on a simulated disk. */
  get process(): OstProcess {
    assert(this.#process !== undefined, "the target runs as a process");
    return this.#process;
  }

  /** The file of a volume's live object; workloads/ost/disk/layout.ts has the positions in it. */
  objectPath(volumeId = ID): string {
    return join(this.dataDir, "objects", volumeId);
  }

  async start(): Promise<void> {
    const [dataDir, keyFile, disk] = [this.dataDir, this.#keyFile, this.#disk];
    await mkdir(dataDir, { recursive: true });
    await writeFile(keyFile, KEY);
    const listen = `127.0.0.1:${this.port}`;
    if (disk !== undefined) {
      const args = ["--listen", listen, "--key-file", keyFile, ...PROCESS_ARGS, ...this.#args];
      this.#process ??= await startOstProcess({ dataDir, disk, args });
      this.port = this.#process.port;
      return;
    }
    const settings = parseOstSettings({ listen, dataDir, keyFile, format: "IfBlank" });
    if (settings.kind !== "ok") throw new Error(JSON.stringify(settings));
    const { capacityBytes } = this;
    const config = {
      ...settings.config,
      ...(capacityBytes === undefined ? {} : { capacityBytes }),
    };
    this.#running ??= await startOst(config, silentLogger);
    this.port = this.#running.port;
  }

  async stop(): Promise<void> {
    await this.#running?.close();
    this.#running = undefined;
    if (this.#process !== undefined) await this.#end("SIGTERM");
  }

  /** Ends the process of a target on a simulated disk without notice. */
  kill(): Promise<void> {
    return this.#end("SIGKILL");
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    this.process.kill(signal);
    const { code, stderr } = await this.process.ended;
    this.#process = undefined;
    if (code !== null && code !== 0) throw new Error(`ost ended with ${code}:\n${stderr}`);
  }
}

/** Options for the parts that {@link startVolumeBed} starts besides the copies. */
export interface VolumeBedOptions extends TargetOptions {
  /** Targets without a copy. They follow the others in `targets`, and are named alike. */
  readonly spareTargets?: number;
}

/** The parts that {@link startVolumeBed} has started. */
export interface VolumeBed {
  /** A folder that contains only the targets' disks. */
  readonly folder: string;
  readonly targets: readonly Target[];
  readonly store: OneMapStore;
  /** The address of mds, as host:port. */
  readonly mds: string;
  spec(): RawstorMapSpec;
  /** Revokes the attachment as the operator does, and waits until mds has fenced its node. */
  revoke(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts the bed, and resolves once the volume has been created. */
export async function startVolumeBed(
  copies: number,
  sizeBytes: number,
  options: VolumeBedOptions = {},
): Promise<VolumeBed> {
  const folder = await mkdtemp(join(tmpdir(), "volume-bed-"));
  const targets = Array.from(
    { length: copies + (options.spareTargets ?? 0) },
    (_, at) => new Target(join(folder, `t${at}`), options),
  );
  await Promise.all(targets.map((target) => target.start()));
  const places = targets.map(({ port }, at) => ({
    target: `t${at}`,
    address: `127.0.0.1:${port}`,
  }));
  const policy = { copies, minCopies: 1, failureDomain: "Host" } as const;
  const nodes = Object.fromEntries(places.map(({ target }) => [target, target]));
  const first = newMap({ sizeBytes, policy, copies: places.slice(0, copies) });
  const store = new OneMapStore(ID, first, nodes);
  const repair = new Repair(store, { keyOf, node: "mds", log: silentLogger });
  const worker = new Worker(store, targetObjects(keyOf), repair, silentLogger);
  worker.start();
  const optionsOf = (id: string) => repair.optionsOf(id);
  const snapshots = new SnapshotWorker({ maps: store, optionsOf, log: silentLogger });
  snapshots.start();
  const listen = { host: "127.0.0.1", port: 0 };
  const server: GrpcServer = await startGrpcServer({ listen }, (services) =>
    addMds(services, { maps: store, keyOf }),
  );
  const spec = (): RawstorMapSpec => store.map.spec;
  await waitUntil(() => spec().epoch > 0, { what: "the volume to be made", deadlineMs: 30_000 });
  return {
    folder,
    targets,
    store,
    spec,
    mds: `127.0.0.1:${server.port}`,
    revoke: async () => {
      const { node = "", number = 0 } = attachmentOf(spec()) ?? {};
      await store.change(ID, { kind: "revoke", node, number });
      const isFenced = () => spec().revocation?.fenced === true && spec().lease === undefined;
      await waitUntil(isFenced, { what: "the fence", deadlineMs: 60_000 });
    },
    stop: async () => {
      worker.stop();
      snapshots.stop();
      repair.isStopped = true;
      await server.close(100);
      await Promise.all(targets.map((target) => target.stop()));
      await rm(folder, { recursive: true });
    },
  };
}
