// The volumes of one target: their fences and their objects. The protocol is described in
// docs/design/targets.md.
import { existsSync } from "node:fs";
import { join } from "node:path";

import {
  CHECKSUM_BLOCK_BYTES,
  FEATURE_CHECKPOINTS,
  FEATURE_DATA_REGIONS,
  FEATURE_KNOWN_BAD,
  FEATURE_LAYERS,
  RELEASED,
  WITH_LAYERS,
  type ObjectId,
  type TargetHello,
  type TargetSpace,
  type VolumeId,
  type VolumeMapDocument,
  type VolumeRecord,
  type VolumesAnswer,
} from "#workloads/core/rawstor/ost/index.ts";
import { FilesError, toFilesError } from "#workloads/platform/files/index.ts";

import type { DiskState } from "../disk/disk-state.ts";
import { OstError } from "../errors.ts";
import type { AllocationGate } from "../disk/allocation-gate.ts";
import type { Layers } from "../layers/layers.ts";
import { Spare } from "../layers/spare.ts";
import type { StoredObject } from "../store/object.ts";
import type { ObjectTable } from "../store/object-table.ts";
import type { SpaceBudget } from "../store/space-budget.ts";
import { VOLUMES, type OpenDisk } from "../disk/superblock.ts";
import { bootId } from "./boot.ts";
import { VolumeGate, type Installed } from "./gate.ts";
import { readVolumeRecords, writeVolumeRecord } from "./records.ts";

/** The parts of the store that volumes depend on. */
export interface VolumesOptions {
  readonly disk: OpenDisk;
  readonly table: ObjectTable;
  readonly layers: Layers;
  readonly budget: SpaceBudget;
  readonly allocationGate: AllocationGate;
  readonly state: DiskState;
}

/** Maximum records in one answer to VOLUMES, which keeps it far below the payload limit. */
const VOLUMES_PER_PAGE = 100;
/** Room for one record of up to 64 KiB, and for the file system's reserve for a new file. */
const RECORD_SPARE = { sizeBytes: 768 << 10, keptBytes: 0 };

/** A client of one volume. The zero id stands for the administrator. */
export interface VolumeClient {
  readonly volume: VolumeId;
  readonly client: string;
}

/** The volumes of one target. Created by {@link Volumes.load}. */
export class Volumes {
  readonly #options: VolumesOptions;
  readonly #folder: string;
  readonly #spare: Spare;
  readonly #gates = new Map<VolumeId, VolumeGate>();
  /** Volumes whose epoch is unreadable. They are not served until their objects are released. */
  readonly #damaged = new Set<VolumeId>();

  private constructor(options: VolumesOptions) {
    this.#options = options;
    this.#folder = join(options.disk.dataDir, VOLUMES);
    this.#spare = new Spare(join(this.#folder, "spare"), RECORD_SPARE);
  }

  /** Loads the volumes as the last run left them. */
  static async load(options: VolumesOptions): Promise<Volumes> {
    const volumes = new Volumes(options);
    for (const [id, installed] of await readVolumeRecords(volumes.#folder)) {
      if (installed !== undefined) {
        volumes.#gates.set(id, volumes.#makeGate(id, installed));
        continue;
      }
      volumes.#damaged.add(id);
      options.state.remember("Checksum", `record of volume ${id} is damaged`);
    }
    if (existsSync(volumes.#folder)) volumes.#refillSpare();
    return volumes;
  }

  get layers(): Layers {
    return this.#options.layers;
  }

  /** The identity and features that the target reports to a new connection. */
  async hello(): Promise<TargetHello> {
    const { disk, state } = this.#options;
    const { cluster, target } = disk.superblock;
    return {
      cluster,
      target,
      incarnation: { boot: await bootId(), failedSyncs: state.failedSyncs },
      features: [FEATURE_LAYERS, FEATURE_DATA_REGIONS, FEATURE_KNOWN_BAD, FEATURE_CHECKPOINTS],
    };
  }

  async space(): Promise<TargetSpace> {
    const { budget } = this.#options;
    return { capacityBytes: await budget.capacityBytes(), freeBytes: await budget.freeBytes() };
  }

  /** Installs an epoch. When this resolves, the epoch is durable and older epochs are fenced. */
  async install(volume: VolumeId, epoch: number, map: VolumeMapDocument): Promise<void> {
    this.#assertReadable(volume);
    if (epoch === 0) throw new OstError("OST_INVALID", "epoch: begins with 1");
    if (map[RELEASED] === true && map[WITH_LAYERS] !== true && this.#hasLayers(volume)) {
      throw new OstError("OST_INVALID", `volume ${volume} has snapshots: upgrade mds`);
    }
    this.#options.state.assertWritable();
    await this.#options.disk.admitVolumes();
    let gate = this.#gates.get(volume);
    if (gate === undefined) {
      gate = this.#makeGate(volume);
      this.#gates.set(volume, gate);
    }
    await gate.install(epoch, map);
    this.#refillSpare();
  }

  /** Returns the volume's record. Throws OST_RELEASED if the volume is unknown. */
  record(volume: VolumeId): VolumeRecord {
    this.#assertReadable(volume);
    const installed = this.#gates.get(volume)?.installed;
    if (installed === undefined || installed.epoch === 0) {
      throw new OstError("OST_RELEASED", `no volume ${volume}`);
    }
    const objects = [...this.#options.table.objects]
      .filter(({ owned }) => owned?.owner.volume === volume)
      .map(({ id, sizeBytes }) => {
        const layers = this.layers.list(id);
        return layers.length === 0 ? { id, sizeBytes } : { id, sizeBytes, layers };
      });
    return { volume, ...installed, objects };
  }

  /** Makes every change to the volume's objects durable. */
  async flush(volume: VolumeId): Promise<void> {
    for (const object of this.#options.table.objects) {
      if (object.owned?.owner.volume === volume) await object.flush();
    }
  }

  /** Volumes with ids above `after`, ascending. */
  page(after: VolumeId): VolumesAnswer {
    const ids = [...this.#gates]
      .filter(([id, gate]) => id > after && gate.installed.epoch > 0)
      .map(([id]) => id)
      .sort();
    const volumes = ids.slice(0, VOLUMES_PER_PAGE).map((id) => this.record(id));
    const next = ids.length > VOLUMES_PER_PAGE ? volumes.at(-1)?.volume : undefined;
    return next === undefined ? { volumes } : { volumes, next };
  }

  /** Runs work of a client's epoch; throws FencedError if that is not the installed one. */
  run<T>(volume: VolumeId, epoch: number, work: () => T | Promise<T>): T | Promise<T> {
    this.#assertReadable(volume);
    return (this.#gates.get(volume) ?? this.#makeGate(volume)).run(epoch, work);
  }

  /** Creates an object. The call is idempotent for the same client. Call it within `run`. */
  async allocate(client: VolumeClient, id: ObjectId, sizeBytes: number): Promise<void> {
    const { table, budget, allocationGate, state } = this.#options;
    assertWholeBlocks(sizeBytes);
    state.assertWritable();
    const there = table.find(id);
    if (there !== undefined) {
      const { volume, client: maker } = there.owned?.owner ?? {};
      const isSame = volume === client.volume && maker === client.client;
      if (isSame && there.sizeBytes === sizeBytes) return;
    }
    if (table.has(id)) throw new OstError("OST_EXISTS", `object ${id} already exists`);
    if (allocationGate.isClosed)
      throw new OstError("OST_CLOSED", "the target takes no new objects");
    const owner = { volume: client.volume, client: client.client };
    await table.create({ id, sizeBytes, owner }, () => budget.assertFits(id, sizeBytes, true));
  }

  /** Grows an object. The call is idempotent. Call it within `run`. */
  async resize(volume: VolumeId, id: ObjectId, sizeBytes: number): Promise<void> {
    const { table, budget, state } = this.#options;
    assertWholeBlocks(sizeBytes);
    state.assertWritable();
    const object = this.find(volume, id);
    const more = sizeBytes - object.sizeBytes;
    if (more < 0) throw new OstError("OST_INVALID", "sizeBytes: an object only grows");
    if (more > 0) await table.grow(object, sizeBytes, () => budget.assertFits(id, more, true));
  }

  /** Removes an object, and also the volume's record if it was the last object. */
  async release(volume: VolumeId, epoch: number, id: ObjectId): Promise<void> {
    const { table, state } = this.#options;
    state.assertWritable();
    // The owner of a damaged object is not known, but a replica has the id of its volume.
    const isDamagedReplica = id === volume && table.isOwned(id) && table.find(id) === undefined;
    if (!isDamagedReplica) this.find(volume, id); // A repeated RELEASE finds no object.
    const gate = this.#gates.get(volume);
    const remove = async () => {
      await table.remove(id);
      for (const { owned } of table.objects) if (owned?.owner.volume === volume) return;
      if (this.#damaged.delete(volume)) await this.#makeGate(volume).forget();
      else await gate?.forget();
    };
    // An epoch cannot be compared with a damaged record, and the object's space must still be
    // freed.
    await (this.#damaged.has(volume) ? remove() : this.run(volume, epoch, remove));
  }

  /** The object of this volume. Throws OST_RELEASED. */
  find(volume: VolumeId, id: ObjectId): StoredObject {
    const object = this.#options.table.get(id);
    if (object.owned?.owner.volume === volume) return object;
    throw new OstError("OST_RELEASED", `volume ${volume} has no object ${id}`);
  }

  /** Returns the object for a handle that OPEN has returned. Throws OST_RELEASED. */
  byHandle(volume: VolumeId, handle: number): StoredObject {
    const object = this.#options.table.byHandle(handle);
    if (object.owned?.owner.volume === volume) return object;
    throw new OstError("OST_RELEASED", "the object is not this volume's");
  }

  #makeGate(volume: VolumeId, installed?: Installed): VolumeGate {
    return new VolumeGate(async (next) => {
      try {
        // A new epoch precedes the deletion of a snapshot or a copy, also on a full disk.
        const write = () => writeVolumeRecord(this.#folder, volume, next);
        await this.#spare.lendTo(() => this.layers.spare.lendTo(write));
      } catch (cause: unknown) {
        // If the disk was full, the record is unchanged. After any other failure its state is
        // unknown.
        const isFull = cause instanceof FilesError && cause.code === "FILES_NO_SPACE";
        if (!isFull) this.#options.state.fail(`record of volume ${volume}`, cause);
        throw cause;
      }
    }, installed);
  }

  /** The disk serves without its spare file, so a failure is only reported in its status. */
  #refillSpare(): void {
    const { state } = this.#options;
    try {
      if (state.state !== "Failed") this.#spare.refill();
    } catch (cause: unknown) {
      state.noteFailure(toFilesError("allocate volumes/spare", cause));
    }
  }

  #hasLayers(volume: VolumeId): boolean {
    return [...this.#options.table.objects].some(
      ({ id, owned }) => owned?.owner.volume === volume && this.layers.list(id).length > 0,
    );
  }

  #assertReadable(volume: VolumeId): void {
    if (!this.#damaged.has(volume)) return;
    throw new OstError("OST_DAMAGED", `the record of volume ${volume} is damaged`);
  }
}

function assertWholeBlocks(sizeBytes: number): void {
  if (sizeBytes > 0 && sizeBytes % CHECKSUM_BLOCK_BYTES === 0) return;
  throw new OstError("OST_INVALID", "sizeBytes: a positive multiple of 4096");
}
