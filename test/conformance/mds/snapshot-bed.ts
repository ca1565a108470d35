// A volume of one or more stripes on real targets behind the real mds, with its worker and its
// snapshot worker; all in this process, on loopback. Each stripe has its own targets.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import type { MapSnapshot, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { newMap, type MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { stripeBytesOf, stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { waitUntil } from "#test/support/wait.ts";
import type {
  LayerInfo,
  ObjectId,
  TargetLayers,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import type { MapStore } from "#workloads/mds/maps.ts";
import { Repair } from "#workloads/mds/repair.ts";
import { addMds } from "#workloads/mds/services.ts";
import { SnapshotWorker } from "#workloads/mds/snapshot-worker.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { Worker } from "#workloads/mds/worker.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { openVolume, type OpenedVolume } from "#workloads/rawstor/index.ts";
import { connectWith, type OpenVolumeOptions } from "#workloads/rawstor/volume/open-volume.ts";

import { ID, keyOf, Target, type TargetOptions } from "./volume-bed.ts";

/** The size of a chunk of a striped volume. */
export const CHUNK_BYTES = 1 << 20;

/** Waits for a condition, with a timeout that suits a loaded machine. */
export function until<T>(what: string, look: () => T | Promise<T>): Promise<unknown> {
  return waitUntil(look, { what, deadlineMs: 90_000 });
}

/** One stripe: its map and the targets `t0`, `t1` of its two copies. */
export class Stripe {
  readonly id: string;
  readonly store: OneMapStore;
  readonly targets: readonly Target[];

  constructor(id: string, store: OneMapStore, targets: readonly Target[]) {
    this.id = id;
    this.store = store;
    this.targets = targets;
  }

  get spec(): RawstorMapSpec {
    return this.store.map.spec;
  }

  get isWhole(): boolean {
    return this.spec.copies.every(({ state }) => state === "Current");
  }

  async change(change: MapChange): Promise<void> {
    await this.store.change(this.id, change);
  }

  /** The layers on a copy that are not being deleted. */
  async layers(copy: number): Promise<readonly LayerInfo[]> {
    const all = await this.#withLayers(copy, (layers, id) => layers.list(id));
    return all.filter(({ state }) => state !== "deleting");
  }

  /** The content of a snapshot on one copy, read as a clone reads it: without a lease. */
  read(copy: number, snapshotId: string): Promise<Buffer> {
    return this.#withLayers(copy, async (layers, id) => {
      const layer = await layers.open(id, snapshotOf(this.spec, snapshotId)?.layer ?? "none");
      assert(layer?.state === "complete", `copy ${String(copy)} has snapshot ${snapshotId}`);
      return Buffer.from(await layer.read(0, layer.sizeBytes));
    });
  }

  /** Changes the layers of a copy without the knowledge of the client that holds the lease. */
  async changeLayers(
    copy: number,
    change: (layers: TargetLayers, id: ObjectId) => Promise<unknown>,
  ): Promise<void> {
    // A new epoch is in the map before the client has installed it on the targets.
    const { epoch } = this.spec;
    await until(`epoch ${String(epoch)} on copy ${String(copy)}`, () =>
      this.#withTarget(copy, 0, async (target) => (await target.record())?.epoch === epoch),
    );
    await this.#withLayers(copy, change, epoch);
  }

  #withLayers<T>(
    copy: number,
    use: (layers: TargetLayers, id: ObjectId) => Promise<T>,
    epoch = 0,
  ): Promise<T> {
    return this.#withTarget(copy, epoch, ({ layers }, id) => {
      assert(layers !== undefined, "the target has layers");
      return use(layers, id);
    });
  }

  async #withTarget<T>(
    copy: number,
    epoch: number,
    use: (target: VolumeTarget, id: ObjectId) => Promise<T>,
  ): Promise<T> {
    const volume = parseObjectId(this.id);
    assert(volume !== undefined, "the id of a stripe is a UUID");
    const address = `127.0.0.1:${String(this.targets[copy]?.port)}`;
    const target = await connectWith(() => keyOf(this.id))({
      address,
      volume,
      client: "test",
      epoch,
    });
    try {
      return await use(target, volume);
    } finally {
      target.close();
    }
  }
}

/** The parts that {@link startSnapshotBed} has started. */
export interface SnapshotBed {
  readonly folder: string;
  readonly stripes: readonly [Stripe, ...Stripe[]];
  readonly maps: MapStore;
  /** The address of mds, as host:port. */
  readonly mds: string;
  /** Opens the volume as a node does. `stop` closes it. */
  open(options?: Partial<OpenVolumeOptions>): Promise<OpenedVolume>;
  request(id: string): Promise<void>;
  entry(id: string): MapSnapshot | undefined;
  /** Requests a snapshot and waits until it is Ready. */
  take(id: string): Promise<void>;
  /** Deletes a snapshot and waits until its entry has gone. */
  delete(id: string): Promise<void>;
  stop(): Promise<void>;
}

/** Starts the bed, and resolves once the volume has been created. */
export async function startSnapshotBed(
  sizeBytes: number,
  count = 1,
  targetOptions: TargetOptions = {},
): Promise<SnapshotBed> {
  const folder = await mkdtemp(join(tmpdir(), "snapshot-bed-"));
  const [first, ...later] = await Promise.all(
    Array.from({ length: count }, (_, index) =>
      startStripe(folder, sizeBytes, { index, count }, targetOptions),
    ),
  );
  assert(first !== undefined, "a volume has a stripe");
  const stripes = [first, ...later] as const;
  const maps = storeOf(stripes);
  const repair = new Repair(maps, { keyOf, node: "mds", log });
  const optionsOf = (id: string) => repair.optionsOf(id);
  const workers = [
    new Worker(maps, targetObjects(keyOf), repair, log),
    // Two instances of mds compete for the snapshots.
    new SnapshotWorker({ maps, optionsOf, log }),
    new SnapshotWorker({ maps, optionsOf, log }),
  ];
  for (const worker of workers) worker.start();
  const listen = { host: "127.0.0.1", port: 0 };
  const server = await startGrpcServer({ listen }, (all) => addMds(all, { maps, keyOf }));
  const mds = `127.0.0.1:${String(server.port)}`;
  await until("the volume to be made", () => first.spec.epoch > 0);
  const opened: OpenedVolume[] = [];
  const entry = (id: string) => snapshotOf(first.spec, id);
  const request = (id: string) =>
    first.change({ kind: "request-snapshot", snapshot: { id, name: id } });
  return {
    folder,
    stripes,
    maps,
    mds,
    entry,
    request,
    open: async (options) => {
      const volume = await openVolume({ mds, volumeId: ID, node: "a", ...options });
      opened.push(volume);
      return volume;
    },
    take: async (id) => {
      await request(id);
      await until(`snapshot ${id}`, () => entry(id)?.state === "Ready");
    },
    delete: async (id) => {
      await first.change({ kind: "delete-snapshot", id });
      await until(`the deletion of ${id}`, () => entry(id) === undefined);
    },
    stop: async () => {
      for (const worker of workers) worker.stop();
      repair.isStopped = true;
      for (const volume of opened) await volume.close();
      await until("mds to close the volume", () => first.spec.lease?.background !== true);
      await server.close(100);
      await Promise.all(stripes.flatMap(({ targets }) => targets.map((one) => one.stop())));
      await rm(folder, { recursive: true });
    },
  };
}

async function startStripe(
  folder: string,
  volumeBytes: number,
  { index, count }: { readonly index: number; readonly count: number },
  options: TargetOptions,
): Promise<Stripe> {
  const targetOf = (name: string) => new Target(join(folder, `s${String(index)}`, name), options);
  const targets = [targetOf("t0"), targetOf("t1")] as const;
  await Promise.all(targets.map((target) => target.start()));
  const stripe = count === 1 ? undefined : { volumeId: ID, index, count, chunkBytes: CHUNK_BYTES };
  const spec = newMap({
    sizeBytes: stripeBytesOf(stripe, volumeBytes, index),
    ...(stripe === undefined ? {} : { stripe }),
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: targets.map(({ port }, at) => ({
      target: `t${String(at)}`,
      address: `127.0.0.1:${String(port)}`,
    })),
  });
  const id = stripeIdOf(ID, index);
  return new Stripe(id, new OneMapStore(id, spec, {}), targets);
}

/** The maps of all stripes as one store. */
function storeOf(stripes: readonly [Stripe, ...Stripe[]]): MapStore {
  const of = (id = "") => (stripes.find((one) => one.id === id) ?? stripes[0]).store;
  return {
    get: (id) => of(id).get(id),
    read: (id) => of(id).read(id),
    list: () => stripes.map(({ store }) => store.map),
    targets: () => [],
    watch: (listener) => {
      const stops = stripes.map(({ store }) => store.watch(listener));
      return () => stops.forEach((stop) => stop());
    },
    change: (id, change) => of(id).change(id, change),
    confirmObjects: ({ metadata }) => of(metadata.name).confirmObjects(),
    report: (id, work) => of(id).report(id, work),
    reportSnapshots: (id, space) => of(id).reportSnapshots(id, space),
    finish: () => Promise.resolve(),
  };
}
