import { spawn, type ChildProcess } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { Attachment } from "#workloads/csi-driver/device/attachment.ts";
import { addMds } from "#workloads/mds/services.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { startGrpcServer, type GrpcServer } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { Readiness } from "#workloads/platform/kernel/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { openVolume, type BlockDevice } from "#workloads/rawstor/index.ts";

import { OneMapStore } from "./one-map-store.ts";

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const KEY = Buffer.from("k".repeat(32));
const OST = join(import.meta.dirname, "..", "..", "workloads", "ost", "main.ts");
const REQUEST_MS = 60_000;
const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);

/** Options of a local volume. */
export interface LocalVolumeOptions {
  /** An empty folder for the disks of the targets. */
  readonly folder: string;
  readonly copies: number;
  readonly sizeBytes: number;
  /** Encrypts the volume under this passphrase. */
  readonly passphrase?: string | undefined;
}

/** One target that can be killed and started again. */
class Target {
  port = 0;
  readonly #folder: string;
  readonly #name: string;
  #process: ChildProcess | undefined;

  constructor(folder: string, name: string) {
    this.#folder = folder;
    this.#name = name;
  }

  async start(): Promise<void> {
    const data = join(this.#folder, this.#name);
    const keyFile = join(this.#folder, "key");
    await mkdir(data, { recursive: true });
    await writeFile(keyFile, KEY);
    const listen = `127.0.0.1:${String(this.port)}`;
    const args = [OST, "--data", data, "--key-file", keyFile, "--format", "--listen", listen];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "pipe"] });
    this.#process = child;
    this.port = await new Promise<number>((resolve, reject) => {
      let text = "";
      child.stderr.on("data", (chunk: Buffer) => {
        text += chunk.toString();
        const match = /serving host=\S+ port=(\d+)/.exec(text);
        if (match !== null) resolve(Number(match[1]));
      });
      child.once("exit", () => reject(new Error(`${this.#name}: ${text}`)));
    });
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    const child = this.#process;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const closed = new Promise((resolve) => child.once("close", resolve));
    child.kill(signal);
    await closed;
  }
}

/**
 * A volume as a block device of this machine, as the CSI driver serves it: each target in a process
 * of its own, the map service and the client in this one. Needs root, /dev/fuse and loop devices.
 */
export class LocalVolume {
  readonly #targets: readonly Target[];
  readonly #maps: OneMapStore;
  readonly #mds: GrpcServer;
  readonly #readiness: Readiness;
  readonly #attachment: Attachment;

  private constructor(
    parts: readonly [readonly Target[], OneMapStore, GrpcServer, Readiness, Attachment],
  ) {
    [this.#targets, this.#maps, this.#mds, this.#readiness, this.#attachment] = parts;
  }

  static async start(wanted: LocalVolumeOptions): Promise<LocalVolume> {
    const { folder, copies, sizeBytes, passphrase } = wanted;
    const names = Array.from({ length: copies }, (_, at) => `target-${String(at)}`);
    const targets = names.map((name) => new Target(folder, name));
    await Promise.all(targets.map((target) => target.start()));
    const plain = newMap({
      sizeBytes,
      policy: { copies, minCopies: 1, failureDomain: "Host" },
      copies: names.map((target, at) => {
        return { target, address: `127.0.0.1:${String(targets[at]?.port)}` };
      }),
    });
    const spec = passphrase === undefined ? plain : { ...plain, encryption: NEW_ENCRYPTION };
    const nodes = Object.fromEntries(names.map((name) => [name, name]));
    const maps = new OneMapStore(ID, spec, nodes);
    const objects = targetObjects(keyOf);
    for (const copy of spec.copies) await objects.make(copy, ID, spec);
    await maps.change(ID, { kind: "made" });
    const mds = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (services) =>
      addMds(services, { maps, keyOf }),
    );
    const address = `127.0.0.1:${String(mds.port)}`;
    const keys = passphrase === undefined ? {} : { keys: { secret: { key: passphrase } } };
    const device = await openVolume({ mds: address, volumeId: ID, node: "target-0", ...keys });
    const readiness = new Readiness();
    const name = `local-${String(process.pid)}`;
    const options = { readiness, log: silentLogger, requestMs: REQUEST_MS };
    const attachment = await Attachment.create(device, name, options);
    return new LocalVolume([targets, maps, mds, readiness, attachment]);
  }

  /** The path of the block device. */
  get path(): string {
    return this.#attachment.path;
  }

  /** The state of each copy. */
  get states(): readonly string[] {
    return this.#maps.map.spec.copies.map(({ state }) => state);
  }

  async killTarget(at: number): Promise<void> {
    await this.#targets[at]?.end("SIGKILL");
  }

  async startTarget(at: number): Promise<void> {
    await this.#targets[at]?.start();
  }

  /** Opens the volume as another node, which fences off the mount on this one. */
  async openElsewhere(): Promise<BlockDevice> {
    const mds = `127.0.0.1:${String(this.#mds.port)}`;
    return await openVolume({ mds, volumeId: ID, node: "elsewhere" });
  }

  /** Stops the volume. The caller must unmount it first. */
  async stop(): Promise<void> {
    await this.#attachment.detach();
    await this.#readiness.close();
    await this.#mds.close(100);
    await Promise.all(this.#targets.map((target) => target.end("SIGTERM")));
  }
}
