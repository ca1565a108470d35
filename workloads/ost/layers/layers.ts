// Finds the layers of one target at startup, and creates and deletes them. chain.ts handles their
// content. docs/design/snapshots.md describes the design.
import { randomBytes, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";

import { LRUCache } from "lru-cache";

import type { Logger } from "#api/base/index.ts";
import type { LayerInfo, NewLayer, ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { planLayer } from "#workloads/core/rawstor/ost/index.ts";
import { FilesError, syncDirectory } from "#workloads/platform/files/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import type { DiskContext } from "../store/context.ts";
import type { DiskState } from "../disk/disk-state.ts";
import { OstError } from "../errors.ts";
import type { StoredObject } from "../store/object.ts";
import type { ObjectTable } from "../store/object-table.ts";
import type { LayerSpace, SpaceBudget } from "../store/space-budget.ts";
import { LAYERS, type OpenDisk } from "../disk/superblock.ts";
import { Chain, type ChainContext } from "./chain.ts";
import { Deletions } from "./deletion.ts";
import { createJournal, Journal, journalBytesOf } from "./journal.ts";
import type { Recovered } from "./journal-recovery.ts";
import { keepRecords, keptRecordsPath, readKeptRecords } from "./kept-records.ts";
import { Layer, type LayerContext } from "./layer.ts";
import type { FoundLayer, LayerMetadata, LayerPlace } from "./layer-files.ts";
import { createLayerFile, hideLayerFile, placeOf, removeFile } from "./layer-files.ts";
import { isRefused, refusalOf, refuseAffected } from "./refused-layers.ts";
import {
  bequeathReservation,
  promisedBytesOf,
  reservationOf,
  trimReservation,
} from "./reservation.ts";
import { Spare, SPARE_BYTES } from "./spare.ts";

/** The maximum number of index pages in memory: 32 MiB, which covers 16 GiB of changed groups. */
const PAGES_MAX = 8192;
/**
 * The maximum number of large spans that are copied concurrently. Each needs up to 2 MiB of memory.
 */
const LARGE_COPIES_MAX = 16;
/** A fill that exceeds its layer's reservation extends it by at least this. */
const EXTENSION_BYTES = 8 << 20;

/** The parts of the store that layers depend on. */
export interface LayersOptions {
  readonly disk: OpenDisk;
  readonly context: DiskContext;
  readonly table: ObjectTable;
  readonly budget: SpaceBudget;
  readonly state: DiskState;
  readonly logger: Logger;
}

/** A layer with the chain that it belongs to. */
export interface ChainedLayer {
  readonly chain: Chain;
  readonly layer: Layer;
}

/**
 * The layers of one disk. The caller calls `recover` before it serves any request, and `start` once
 * the disk is serving.
 */
export class Layers {
  readonly spare: Spare;
  readonly #options: LayersOptions;
  readonly #folder: string;
  readonly #context: LayerContext & ChainContext;
  readonly #deletions: Deletions;
  readonly #chains = new Map<ObjectId, Chain>();
  readonly #byHandle = new Map<number, ChainedLayer>();
  /** The files of objects that are damaged or gone. */
  #unusable: readonly LayerPlace[] = [];
  /** Serializes all checks for room, so that two layers cannot count on the same space. */
  readonly #reservations = new SerialQueue();
  /** The space that has been granted to layers but is not yet recorded in their headers. */
  #comingBytes = 0;
  /** The bytes of the fills that are running, by layer. */
  readonly #fillBytes = new WeakMap<Layer, number>();
  /** Serializes the extensions of reservations, so that fills which run together share one. */
  readonly #extensions = new SerialQueue();
  /** The layers whose creation a client has repeated, which it does before it fills them again. */
  readonly #refilling = new WeakSet<Layer>();
  #journal: Journal | undefined;
  #nextHandle = 1;

  constructor(options: LayersOptions, found: readonly FoundLayer[]) {
    const { context: disk, table, state, logger } = options;
    this.#options = options;
    this.#folder = join(options.disk.dataDir, LAYERS);
    this.spare = new Spare(join(this.#folder, "spare"));
    const lanes = Array.from({ length: LARGE_COPIES_MAX }, () => new SerialQueue());
    let turn = 0;
    this.#context = {
      disk,
      pages: new LRUCache({ max: PAGES_MAX }),
      journal: () => this.#usableJournal(),
      whenRoom: (work) => lanes[(turn = (turn + 1) % lanes.length)]?.run(work) ?? work(),
    };
    this.#deletions = new Deletions({
      chains: () => this.#chains.values(),
      detach: (chain, layer) => this.#detach(chain, layer),
      checkpoint: () => this.#usableJournal().checkpoint(),
      spare: this.spare,
      state,
      logger,
    });
    for (const { place, metadata } of found) {
      const object = table.find(place.object);
      if (object !== undefined && metadata !== undefined) this.#add(object, place, metadata);
      else this.#unusable = [...this.#unusable, place];
    }
  }

  /** All layers of the disk. */
  get all(): Iterable<ChainedLayer> {
    return this.#byHandle.values();
  }

  /** The number of layers, the space that they take, and the space still promised to them. */
  get space(): LayerSpace {
    const space = { count: this.#byHandle.size, storedBytes: 0, promisedBytes: this.#comingBytes };
    for (const { chain, layer } of this.all) {
      space.storedBytes += layer.storedBytes;
      space.promisedBytes += promisedBytesOf(chain, layer);
    }
    return space;
  }

  /** Makes the last run's data durable, and replays its journal. A failure marks the disk. */
  async recover(): Promise<void> {
    const { table, state } = this.#options;
    if (!existsSync(this.#folder)) return;
    try {
      for (const { object } of this.#unusable) if (!table.has(object)) await this.release(object);
      await syncDirectory(this.#folder);
      for (const { layer } of this.all) await layer.rewriteMetadata();
      if (this.#byHandle.size > 0) await this.#openJournal();
    } catch (cause: unknown) {
      if (!(cause instanceof FilesError || cause instanceof OstError)) throw cause;
      state.fail("recovery of layers", cause);
    }
  }

  /** Resumes interrupted deletions. */
  start(): void {
    this.#deletions.wake();
  }

  /** Closes the layers and leaves the journal empty. No request may be running. */
  async close(): Promise<void> {
    await this.#deletions.stop();
    await this.#journal?.close();
    for (const { layer } of this.all) layer.close();
  }

  /** The layers of an object, oldest first. */
  list(id: ObjectId): readonly LayerInfo[] {
    return (this.#chains.get(id)?.layers ?? []).map((layer) => {
      const { name, sequence, sizeBytes, state, storedBytes } = layer;
      const damagedBlocks = this.#options.context.damage.countOf(layer.id);
      return { name, sequence, sizeBytes, state, storedBytes, damagedBlocks };
    });
  }

  /** Throws OST_RELEASED if the layer is missing or is being deleted, OST_DAMAGED if refused. */
  open(id: ObjectId, name: string): Layer {
    const layer = this.#chains.get(id)?.layers.find((one) => one.name === name);
    if (layer === undefined || layer.state === "deleting") {
      throw new OstError("OST_RELEASED", `object ${id} has no layer ${name}`);
    }
    // An older client accepts any layer of a current copy as the source of a rebuild, so a refused
    // layer must not open.
    if (isRefused(layer) && !this.#refilling.has(layer)) throw refusalOf(layer);
    return layer;
  }

  /**
   * Returns the layer that `open` has returned. Throws OST_RELEASED once its deletion has begun.
   */
  byHandle(handle: number): ChainedLayer {
    const found = this.#byHandle.get(handle);
    if (found === undefined) throw new OstError("OST_RELEASED", "the layer is deleted");
    found.chain.assertOpen(found.layer);
    return found;
  }

  /** The damaged blocks that a layer stores, from `first` on. */
  damagedBlocks(layer: Layer, first: number): readonly number[] {
    return this.#options.context.damage.blocksOf(layer.id, first);
  }

  /** Durably adds a layer. The call is idempotent. The object cannot change during it. */
  create(object: StoredObject, wanted: NewLayer): Promise<void> {
    const chain = this.#chainOf(object);
    return chain.locks.exclusive(async () => {
      await object.flush();
      const plan = planLayer(chain.layers, object.sizeBytes, wanted);
      if (plan.kind === "refused") throw new OstError("OST_INVALID", plan.message);
      if (plan.kind === "exists") {
        const same = chain.layers.find(({ name }) => name === wanted.name);
        if (same !== undefined) this.#refilling.add(same);
        return;
      }
      const { reservedBytes, moreBytes } = reservationOf(chain, wanted, plan.index);
      await this.#withRoom(wanted.name, moreBytes, async () => {
        await this.#settleDeletions(chain, plan.index);
        await this.#createFile(chain, wanted, reservedBytes);
      });
    });
  }

  /** Sets the content of a range of a filling layer. Throws OST_NO_ROOM. */
  async fill({ chain, layer }: ChainedLayer, first: number, payload: Uint8Array): Promise<void> {
    // Fills run side by side, so the reservation must cover all that are running.
    this.#addFillBytes(layer, payload.byteLength);
    try {
      if (this.#lacksRoom(chain, layer))
        await this.#extensions.run(() => this.#extend(chain, layer));
      await chain.fill(layer, first, payload);
    } finally {
      this.#addFillBytes(layer, -payload.byteLength);
    }
  }

  /** Marks a layer as complete, durably. Its fills are durable already. */
  complete({ chain, layer }: ChainedLayer): Promise<void> {
    return chain.locks.exclusive(async () => {
      chain.assertOpen(layer);
      if (layer.state === "filling") await layer.update({ state: "complete" });
      await trimReservation(chain);
    });
  }

  /** Durably marks a layer as deleting, if it is there. This needs no free space. */
  async delete(id: ObjectId, name: string): Promise<void> {
    const chain = this.#chains.get(id);
    await chain?.locks.exclusive(async () => {
      const layer = chain.layers.find((one) => one.name === name);
      if (layer === undefined || layer.state === "deleting") return;
      await bequeathReservation(chain, layer);
      await layer.update({ state: "deleting" });
    });
    this.#deletions.wake();
  }

  /** Durably removes the layers of an object whose own file is gone. */
  async release(id: ObjectId): Promise<void> {
    const chain = this.#chains.get(id);
    const places = this.#unusable.filter(({ object }) => object === id);
    this.#unusable = this.#unusable.filter(({ object }) => object !== id);
    await chain?.locks.exclusive(async () => {
      const { layers } = chain;
      chain.layers = [];
      this.#chains.delete(id);
      for (const layer of layers) this.#byHandle.delete(layer.handle);
      for (const layer of layers) await layer.abandon();
      places.push(...layers.map(({ place }) => place));
    });
    for (const place of places) {
      await removeFile(keptRecordsPath(place));
      await removeFile(place.path);
    }
    if (places.length > 0) await this.#syncFolder();
  }

  #addFillBytes(layer: Layer, bytes: number): void {
    this.#fillBytes.set(layer, (this.#fillBytes.get(layer) ?? 0) + bytes);
  }

  #lacksRoom(chain: Chain, layer: Layer): boolean {
    const fillBytes = this.#fillBytes.get(layer) ?? 0;
    return layer.state === "filling" && promisedBytesOf(chain, layer) < fillBytes;
  }

  async #extend(chain: Chain, layer: Layer): Promise<void> {
    if (!this.#lacksRoom(chain, layer)) return;
    const moreBytes = Math.max(2 * (this.#fillBytes.get(layer) ?? 0), EXTENSION_BYTES);
    await this.#withRoom(layer.name, moreBytes, () => {
      const reservedBytes = Math.max(layer.header.reservedBytes, layer.storedBytes) + moreBytes;
      return layer.update({ reservedBytes });
    });
  }

  #chainOf(object: StoredObject): Chain {
    const chain = this.#chains.get(object.id) ?? new Chain(object, this.#context);
    this.#chains.set(object.id, chain);
    object.changeGuard = chain;
    return chain;
  }

  #add(object: StoredObject, place: LayerPlace, { header, groups }: LayerMetadata): void {
    const chain = this.#chainOf(object);
    const layer = new Layer({ header, groups, place, handle: this.#nextHandle }, this.#context);
    this.#nextHandle += 1;
    this.#byHandle.set(layer.handle, { chain, layer });
    chain.layers = [...chain.layers, layer].sort(
      (a, b) => a.sequence - b.sequence || a.header.serial - b.header.serial,
    );
    if (!groups.wasDamaged) return;
    const message = `the group bitmap of layer ${layer.name} of object ${object.id} is damaged`;
    this.#options.state.remember("Checksum", message);
  }

  async #createFile(chain: Chain, wanted: NewLayer, reservedBytes: number): Promise<void> {
    const { name, sequence, sizeBytes, state } = wanted;
    const serial = 1 + Math.max(0, ...chain.layers.map(({ header }) => header.serial));
    const absent = randomBytes(8).toString("hex");
    const place = placeOf(this.#folder, chain.live.id, randomUUID() as ObjectId);
    const header = { name, sequence, sizeBytes, state, serial, absent, reservedBytes };
    const metadata = await createLayerFile(place.path, header);
    await this.#syncFolder();
    this.#add(chain.live, place, metadata);
  }

  /**
   * A crash can bring back blocks that a layer has dropped during its deletion. Older layers have
   * their own copies of those, but a layer that is inserted at `index` would not.
   */
  async #settleDeletions(chain: Chain, index: number): Promise<void> {
    const deleting = chain.layers.slice(index).filter(({ state }) => state === "deleting");
    if (deleting.length > 0) await this.#usableJournal().checkpoint();
    for (const layer of deleting) await layer.sync();
  }

  /** Durably takes a layer out of its chain, and resolves with the path that is left to remove. */
  async #detach(chain: Chain, layer: Layer): Promise<string> {
    await layer.abandon();
    const path = await hideLayerFile(layer.place.path).catch((cause: unknown) => {
      this.#options.state.fail(`removal of layer ${layer.name}`, cause);
      throw cause;
    });
    await this.#syncFolder();
    chain.layers = chain.layers.filter((one) => one !== layer);
    this.#byHandle.delete(layer.handle);
    return path;
  }

  /** Runs `work` with `moreBytes` set aside. The first call prepares the disk for layers. */
  async #withRoom(name: string, moreBytes: number, work: () => Promise<void>): Promise<void> {
    const { budget, table, disk } = this.#options;
    const grantedBytes = Math.max(0, moreBytes);
    await this.#reservations.run(async () => {
      const isFirst = this.#journal === undefined;
      const setupBytes = isFirst ? journalBytesOf(await budget.capacityBytes()) + SPARE_BYTES : 0;
      const freeBytes = Math.max(0, (await budget.freeBytes()) - table.comingBytes);
      if (grantedBytes + setupBytes > freeBytes) {
        // Clients read the needed bytes from this text (workloads/rawstor/volume/room-wait.ts).
        const need = `${grantedBytes + setupBytes} bytes must be reserved, ${freeBytes} are free`;
        throw new OstError("OST_NO_ROOM", `layer ${name}: ${need}; delete snapshots or add a disk`);
      }
      if (isFirst) await disk.admitLayers().then(() => this.#openJournal());
      this.spare.keep();
      this.#comingBytes += grantedBytes;
    });
    await work().finally(() => (this.#comingBytes -= grantedBytes));
  }

  async #openJournal(): Promise<void> {
    const { budget, context } = this.#options;
    const path = join(this.#folder, "journal");
    if (!existsSync(path)) {
      // The journal is created before the first layer, so layers without one have lost it.
      await this.#replay({ records: [], mayLack: () => true });
      await createJournal(path, await budget.capacityBytes());
    }
    this.#journal = await Journal.open(path, context, async (recovered) => {
      await this.spare.spendOn(() => this.#replay(recovered));
      this.spare.refill();
    });
  }

  /** Makes each record, and each loss of records, durable outside the journal. Idempotent. */
  async #replay(recovered: Recovered): Promise<void> {
    const { records, mayLack } = recovered;
    const layers = new Map([...this.all].map(({ layer }) => [layer.id, layer]));
    for (const found of this.all) await this.#replayKept(found);
    for (const record of records) await layers.get(record.layer)?.replay(record);
    for (const layer of layers.values()) await layer.sync();
    for (const chain of this.#chains.values()) await this.#refuse(chain, mayLack);
    for (const place of this.#unusable) await keepRecords(place, recovered);
    if (records.length === 0) return;
    this.#options.logger.info("replayed the journal of layers", { records: records.length });
  }

  async #replayKept({ chain, layer }: ChainedLayer): Promise<void> {
    const kept = await readKeptRecords(layer.place);
    if (kept === undefined) return;
    for (const record of kept.records) await layer.replay(record);
    await layer.sync();
    if (!kept.isWhole) await this.#refuse(chain, (id) => id === layer.id);
    await removeFile(keptRecordsPath(layer.place));
    await this.#syncFolder();
  }

  async #refuse(chain: Chain, mayLack: Recovered["mayLack"]): Promise<void> {
    const { length } = await refuseAffected(chain, mayLack);
    if (length === 0) return;
    const message =
      `the journal of layers is damaged: ${String(length)} snapshots of object ${chain.live.id} ` +
      "are refused until they are rebuilt from another copy";
    this.#options.state.remember("Checksum", message);
    this.#options.logger.error(message);
  }

  #usableJournal(): Journal {
    if (this.#journal !== undefined) return this.#journal;
    throw new OstError("OST_FAILED", "the journal of layers was not replayed: the disk is suspect");
  }

  async #syncFolder(): Promise<void> {
    try {
      await syncDirectory(this.#folder);
    } catch (cause: unknown) {
      this.#options.state.fail("sync of the layers folder", cause);
      throw cause;
    }
  }
}
