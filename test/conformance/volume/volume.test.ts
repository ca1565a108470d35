// openVolume over real targets and the real service, on loopback: copies are lost and come back
// while the volume is used, and the next client fences off the one before.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { parseOstSettings } from "#api/workload/rawstor/ost.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { waitUntil } from "#test/support/wait.ts";
import { addMds } from "#workloads/mds/services.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { startOst, type RunningOst } from "#workloads/ost/ost.ts";
import { startGrpcServer, type GrpcServer } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { openVolume } from "#workloads/rawstor/index.ts";

jest.setTimeout(120_000);

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const SIZE_BYTES = 8 << 20;
const KEY = Buffer.from("k".repeat(32));
const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);
const loopback = { host: "127.0.0.1", port: 0 };

/** A target's disk, which may or may not be served at the moment. */
class Disk {
  port = 0;
  #running: RunningOst | undefined;
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async start(): Promise<void> {
    const dataDir = join(this.#folder, "data");
    const keyFile = join(this.#folder, "key");
    await mkdir(dataDir, { recursive: true });
    await writeFile(keyFile, KEY);
    const listen = `127.0.0.1:${this.port}`;
    const settings = parseOstSettings({ listen, dataDir, keyFile, format: "IfBlank" });
    if (settings.kind !== "ok") throw new Error(JSON.stringify(settings));
    this.#running = await startOst(settings.config, silentLogger);
    this.port = this.#running.port;
  }

  /**
   * Simulates a recreated target, which has a new address and either the same disk or an empty one.
   */
  async makeAgain(target: string, disk: "same" | "empty"): Promise<void> {
    const [port = 0] = await freePorts(1);
    await this.stop();
    if (disk === "empty") await rm(this.#folder, { recursive: true });
    this.port = port;
    await this.start();
    await store.change(ID, { kind: "move", copy: { target, address: `127.0.0.1:${port}` } });
  }

  async stop(): Promise<void> {
    await this.#running?.close();
    this.#running = undefined;
  }
}

let folder: string;
let disks: Readonly<Record<"a" | "b", Disk>>;
let store: OneMapStore;
let server: GrpcServer;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "volume-"));
  disks = { a: new Disk(join(folder, "a")), b: new Disk(join(folder, "b")) };
  await Promise.all([disks.a.start(), disks.b.start()]);
  const spec = newMap({
    sizeBytes: SIZE_BYTES,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: [
      { target: "a", address: `127.0.0.1:${disks.a.port}` },
      { target: "b", address: `127.0.0.1:${disks.b.port}` },
    ],
  });
  store = new OneMapStore(ID, spec, { a: "a", b: "b" });
  const objects = targetObjects(keyOf);
  for (const copy of spec.copies) await objects.make(copy, ID, spec);
  await store.change(ID, { kind: "made" });
  server = await startGrpcServer({ listen: loopback }, (services) =>
    addMds(services, { maps: store, keyOf }),
  );
});

afterAll(async () => {
  await server?.close(100);
  await Promise.all([disks?.a.stop(), disks?.b.stop()]);
  await rm(folder, { recursive: true });
});

const open = (node: string) =>
  openVolume({ mds: `127.0.0.1:${server.port}`, volumeId: ID, node, timeoutMs: 30_000 });
const block = (byte: number): Uint8Array => new Uint8Array(64 << 10).fill(byte);
const statesNow = (): string => store.map.spec.copies.map(({ state }) => state).join();

it("is written on while a target is away, which is filled when it is back", async () => {
  const volume = await open("a");
  expect(volume.sizeBytes).toBe(SIZE_BYTES);
  await volume.write(0, block(1));
  await disks.b.stop();
  await volume.write(0, block(2));
  await volume.write(4 << 20, block(3));
  expect(statesNow()).toBe("Current,Out");
  await disks.b.start();
  const what = "the copy to be current again";
  await waitUntil(() => statesNow() === "Current,Current", { what, deadlineMs: 60_000 });
  await volume.flush();

  // Now only the copy that was down is left, and it must have all data.
  await disks.a.stop();
  expect(await volume.read(0, 64 << 10)).toEqual(block(2));
  expect(await volume.read(4 << 20, 64 << 10)).toEqual(block(3));
  await disks.a.start();
  await waitUntil(() => statesNow() === "Current,Current", { what, deadlineMs: 60_000 });
  await volume.close();
  expect(store.map.spec.lease).toBeUndefined();
});

it("belongs to the last client that has opened it", async () => {
  const first = await open("a");
  await first.write(0, block(4));
  const second = await open("b");
  expect(await second.read(0, 64 << 10)).toEqual(block(4));
  await expect(first.write(0, block(5))).rejects.toMatchObject({ code: "RAWSTOR_FENCED" });
  await second.discard(0, 64 << 10);
  expect(await second.read(0, 64 << 10)).toEqual(block(0));
  await first.close();
  await second.close();
});

it("follows targets to new addresses, and fills an empty disk while it is idle", async () => {
  const volume = await open("a");
  await volume.write(0, block(6));
  await volume.flush();
  const { epoch } = store.map.spec;
  await disks.a.makeAgain("a", "same");
  await disks.b.makeAgain("b", "empty");
  // The copy is left out, rejoins and is filled, which takes three epochs.
  const isFilled = () => store.map.spec.epoch >= epoch + 3 && statesNow() === "Current,Current";
  await waitUntil(isFilled, { what: "the empty disk to be filled", deadlineMs: 25_000 });
  await disks.a.stop();
  expect(await volume.read(0, 64 << 10)).toEqual(block(6));
  await volume.close();
});
