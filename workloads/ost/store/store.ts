// The store of one target: the operations of the published protocol, recovery after a crash, and
// the state of the disk. object-table.ts tracks the objects, object.ts their bytes, and
// volumes/volumes.ts the volumes.
import { existsSync } from "node:fs";
import { join } from "node:path";

import { assertNever, errorMessage, type Logger } from "#api/base/index.ts";
import { OST_DAMAGE_LISTED_MAX, type OstStatus } from "#api/workload/rawstor/ost.ts";
import type { ObjectId, StoreOperation, StoreOutcome } from "#workloads/core/rawstor/ost/index.ts";
import {
  encodeListPage,
  encodeLocationInfo,
  encodeSpec,
  errno,
} from "#workloads/core/rawstor/ost/index.ts";
import type { BufferPool } from "#workloads/platform/bytes/index.ts";
import { syncDirectory } from "#workloads/platform/files/index.ts";

import { Continuity, RECENT } from "../disk/continuity.ts";
import { DeferredLog } from "../deferred/log.ts";
import { readLeftWrites, resumeDeferredWrites, settleAll } from "../deferred/recovery.ts";
import { DiskState } from "../disk/disk-state.ts";
import { resultOf } from "../errors.ts";
import { Housekeeping } from "./housekeeping.ts";
import { AllocationGate } from "../disk/allocation-gate.ts";
import { groupKey, Intents, type GroupName } from "../disk/intents.ts";
import { readLayerFiles } from "../layers/layer-files.ts";
import { Layers } from "../layers/layers.ts";
import { withRefusedLayers } from "../layers/refused-layers.ts";
import type { OstMetrics } from "../metrics.ts";
import type { StoredObject } from "./object.ts";
import { ObjectTable } from "./object-table.ts";
import { SpaceBudget } from "./space-budget.ts";
import { readScrubRecord } from "../scrub/record.ts";
import { Scrubber, type ScrubSettings } from "../scrub/scrubber.ts";
import { observeSpace, observeSpaceSync } from "../disk/space.ts";
import type { OpenDisk } from "../disk/superblock.ts";
import { INTENTS, LAYERS, MARKS, OBJECTS, SUPERBLOCK, VOLUMES } from "../disk/superblock.ts";
import { Volumes } from "../volumes/volumes.ts";
import { WriteGuard } from "../disk/write-guard.ts";

/** The number of groups that are read concurrently after a crash. Each takes 2 MiB of memory. */
const SEALS_AT_ONCE = 16;

/** An open disk and how to serve it. */
export interface StoreOptions {
  readonly disk: OpenDisk;
  readonly capacityBytes?: number;
  readonly overcommitPercent?: number;
  readonly listLimit: number;
  readonly scrub: ScrubSettings;
  readonly buffers: BufferPool;
  readonly logger: Logger;
  readonly metrics: OstMetrics;
}

interface Parts {
  readonly intents: Intents;
  readonly allocationGate: AllocationGate;
  readonly state: DiskState;
  readonly keeping: Housekeeping;
  readonly table: ObjectTable;
  readonly layers: Layers;
  readonly budget: SpaceBudget;
  readonly volumes: Volumes;
  readonly scrubber: Scrubber;
}

/**
 * The store of a target, opened with {@link OstStore.open}. After `close`, the next start needs no
 * recovery.
 */
export class OstStore {
  readonly #options: StoreOptions;
  readonly #parts: Parts;
  readonly #folder: string;

  private constructor(options: StoreOptions, parts: Parts) {
    this.#options = options;
    this.#parts = parts;
    this.#folder = join(options.disk.dataDir, OBJECTS);
  }

  /** Reads the index of the disk. The caller calls `recover` before it serves anything. */
  static async open(
    options: StoreOptions,
  ): Promise<{ readonly store: OstStore; readonly left: ReadonlyMap<number, GroupName> }> {
    const { disk, buffers, logger, metrics } = options;
    const { intents, left } = await Intents.open(join(disk.dataDir, INTENTS), (ms) => {
      metrics.syncTook(ms);
    });
    const allocationGate = await AllocationGate.load(disk.dataDir);
    const { closedFor } = allocationGate;
    if (closedFor !== undefined) logger.warn("takes no new objects", { closedFor });
    const continuity = await Continuity.open(disk.dataDir);
    const leftWrites = await readLeftWrites(continuity, logger);
    const state = new DiskState(disk.dataDir, logger);
    const deferredLog = new DeferredLog(continuity, state, leftWrites);
    const folder = join(disk.dataDir, OBJECTS);
    const keeping = new Housekeeping({
      folder,
      superblock: join(disk.dataDir, SUPERBLOCK),
      intents,
      continuity,
      deferredLog,
      buffers,
      state,
      metrics,
      logger,
    });
    const { table, budget, layers } = await openObjects(options, keeping, state);
    if (await budget.isOvercommitted())
      keeping.guard = new WriteGuard(() => observeSpaceSync(folder));
    const volumes = await Volumes.load({ disk, table, layers, budget, allocationGate, state });
    const { dataDir } = disk;
    const scrubber = new Scrubber(
      {
        settings: options.scrub,
        dataDir,
        table,
        layers,
        damage: keeping.damage,
        probe: keeping,
        state,
        logger,
      },
      await readScrubRecord(dataDir, logger),
    );
    const parts = {
      intents,
      allocationGate,
      state,
      keeping,
      table,
      layers,
      budget,
      volumes,
      scrubber,
    };
    const store = new OstStore(options, parts);
    metrics.watch(() => store.status().then((status) => store.#gauges(status)));
    return { store, left };
  }

  /** Whether ALLOCATE is served. */
  get allocationGate(): AllocationGate {
    return this.#parts.allocationGate;
  }

  /** The operations of the volume protocol. */
  get volumes(): Volumes {
    return this.#parts.volumes;
  }

  /**
   * Seals the blocks that a crash may have torn, then serves writes. A suspect disk is unchanged.
   */
  async recover(left: ReadonlyMap<number, GroupName>): Promise<void> {
    const { table, intents, state, keeping, layers } = this.#parts;
    if (state.state !== "Failed") await layers.recover();
    if (state.state === "Failed") {
      for (const { id, group } of [...left.values(), ...keeping.deferredLog.groups]) {
        const object = table.find(id);
        if (object !== undefined) keeping.doubt(groupKey(object.handle, group));
      }
      return;
    }
    const { logger, metrics } = this.#options;
    let blocks = 0;
    const sealed: number[] = [];
    const remaining = left.entries();
    const sealRemaining = async (): Promise<void> => {
      for (const [slot, { id, group }] of remaining) {
        try {
          const count = (await table.find(id)?.seal(group)) ?? 0;
          blocks += count;
          sealed.push(slot);
        } catch (cause: unknown) {
          state.remember("Io", `group ${String(group)} of ${id}: ${errorMessage(cause)}`);
        }
      }
    };
    await Promise.all(Array.from({ length: SEALS_AT_ONCE }, sealRemaining));
    for (const object of table.objects) await object.flush();
    await this.#syncFolders();
    for (const slot of sealed) intents.forget(slot);
    if (left.size > 0) await intents.sync();
    metrics.resealed(blocks);
    if (left.size > 0)
      logger.info("checked blocks that a crash may have torn", { groups: left.size, blocks });
    state.advance("Serving");
    keeping.start((handle) => table.findByHandle(handle));
    await resumeDeferredWrites(keeping.deferredLog, table);
    layers.start();
    this.#parts.scrubber.start();
  }

  /** A crashed process may have left a rename unsynced, which a repeated request would rely on. */
  async #syncFolders(): Promise<void> {
    const { dataDir } = this.#options.disk;
    for (const name of [OBJECTS, MARKS, VOLUMES, RECENT, "."]) {
      const folder = join(dataDir, name);
      if (existsSync(folder)) await syncDirectory(folder);
    }
  }

  /** Carries out an operation; known failures become negated errnos. Never rejects for those. */
  execute(operation: StoreOperation): StoreOutcome | Promise<StoreOutcome> {
    try {
      const outcome = this.#execute(operation);
      return outcome instanceof Promise ? outcome.catch((cause) => this.#failed(cause)) : outcome;
    } catch (cause: unknown) {
      return this.#failed(cause);
    }
  }

  async status(): Promise<OstStatus> {
    const { state, table, allocationGate, budget, keeping, scrubber, layers } = this.#parts;
    const { count, storedBytes, promisedBytes } = layers.space;
    const objectsOfLayers = new Map(
      [...layers.all].map(({ layer }) => [layer.id, layer.place.object]),
    );
    const damage = withRefusedLayers(keeping.damage.summaryByObject(objectsOfLayers), layers.all);
    const { formatVersion, cluster, target, incarnation } = this.#options.disk.superblock;
    const space = await observeSpace(this.#folder);
    return {
      cluster,
      target,
      incarnation,
      formatVersion,
      state: state.state,
      capacityBytes: await budget.capacityBytes(),
      usedBytes: table.usedBytes + storedBytes + promisedBytes,
      ...(count === 0 ? {} : { layers: { count, storedBytes, reservedBytes: promisedBytes } }),
      availableBytes: keeping.guard?.availableBytes(space) ?? space.availableBytes,
      freeBytes: await budget.reportedFreeBytes(),
      // Read without an await in between, so that every object being created is counted.
      objects: table.size,
      volumeCopies: [...table.objects].filter(({ owned }) => owned !== undefined).length,
      ...(allocationGate.closedFor === undefined ? {} : { closedFor: allocationGate.closedFor }),
      lastErrors: state.errors,
      ...(scrubber.completedAt === undefined ? {} : { scrubbedAt: scrubber.completedAt }),
      damage: damage.slice(0, OST_DAMAGE_LISTED_MAX),
    };
  }

  /** Returns a short reason why writes are refused, or undefined while they are accepted. */
  problem(): string | undefined {
    return this.#parts.state.problem();
  }

  /** A warning about a target that still serves: its disk is full. */
  notice(): string | undefined {
    return this.#parts.state.fullNotice;
  }

  /** Makes everything durable and marks all groups clean. Nothing may be executing any more. */
  async close(): Promise<void> {
    const { state, table, allocationGate, intents, keeping, scrubber } = this.#parts;
    await scrubber.stop();
    await this.#parts.layers.close();
    await keeping.stop();
    await allocationGate.settled();
    if (state.state === "Serving") {
      state.advance("Stopping");
      await settleAll(table);
      await keeping.takeBackAll();
    }
    await keeping.deferredLog.close();
    for (const object of table.objects) object.close();
    intents.close();
  }

  #execute(operation: StoreOperation): StoreOutcome | Promise<StoreOutcome> {
    const { table, budget } = this.#parts;
    switch (operation.kind) {
      case "read":
        return this.#read(operation);
      case "write":
        return this.#write(operation);
      case "discard":
        return this.#discard(operation);
      case "flush":
        return ok(table.byHandle(operation.object).flush());
      case "open":
        return { result: 0, object: table.get(operation.id).handle };
      case "allocate":
        return this.#allocate(operation.id, operation.sizeBytes);
      case "release":
        return this.#release(operation.id);
      case "list":
        return this.#list(operation.after, operation.limit);
      case "spec":
        return payload(encodeSpec(table.get(operation.id).sizeBytes));
      case "location-info":
        return budget
          .capacityBytes()
          .then((totalBytes) =>
            payload(encodeLocationInfo({ usedBytes: budget.usedBytes, totalBytes })),
          );
      default:
        return assertNever(operation);
    }
  }

  #read(
    operation: Extract<StoreOperation, { kind: "read" }>,
  ): StoreOutcome | Promise<StoreOutcome> {
    const object = this.#parts.table.byHandle(operation.object);
    if (object.owned !== undefined) return { result: -errno.EACCES };
    const read = object.read(operation.offset, operation.lengthBytes);
    return read instanceof Promise ? read.then(readOutcome) : readOutcome(read);
  }

  #write(
    operation: Extract<StoreOperation, { kind: "write" }>,
  ): StoreOutcome | Promise<StoreOutcome> {
    const { offset, payload: data, hash, sync } = operation;
    const object = this.#changeable(operation.object);
    if (object === undefined) return { result: -errno.EROFS };
    if (offset + data.byteLength > object.sizeBytes) return { result: -errno.ENOSPC };
    const done = object.write(offset, data, { sync, hash });
    const outcome = { result: data.byteLength, hash };
    return done === undefined ? outcome : done.then(() => outcome);
  }

  #discard(
    operation: Extract<StoreOperation, { kind: "discard" }>,
  ): StoreOutcome | Promise<StoreOutcome> {
    const { offset, lengthBytes, sync } = operation;
    const object = this.#changeable(operation.object);
    if (object === undefined) return { result: -errno.EROFS };
    if (offset + lengthBytes > object.sizeBytes) return { result: -errno.ENOSPC };
    return ok(object.discard(offset, lengthBytes, sync));
  }

  /** The object with this handle; undefined if it belongs to a volume. */
  #changeable(handle: number): StoredObject | undefined {
    const object = this.#parts.table.byHandle(handle);
    return object.owned === undefined ? object : undefined;
  }

  async #allocate(id: ObjectId, sizeBytes: number): Promise<StoreOutcome> {
    const { keeping, table, allocationGate, budget } = this.#parts;
    keeping.assertWritable();
    if (table.has(id)) return { result: -errno.EEXIST };
    if (allocationGate.isClosed) return { result: -errno.EROFS };
    await table.create({ id, sizeBytes }, () => budget.assertFits(id, sizeBytes));
    return { result: 0 };
  }

  async #release(id: ObjectId): Promise<StoreOutcome> {
    const { keeping, table } = this.#parts;
    keeping.assertWritable();
    if (table.isOwned(id)) return { result: -errno.EROFS };
    return { result: (await table.remove(id)) ? 0 : -errno.ENOENT };
  }

  #list(after: ObjectId, limit: number): StoreOutcome {
    const cap = this.#options.listLimit;
    const page = this.#parts.table.page(after, limit === 0 ? cap : Math.min(limit, cap));
    return payload(encodeListPage(page));
  }

  /** Records the failure of a request if the disk caused it. */
  noteFailure(cause: unknown): void {
    this.#parts.state.noteFailure(cause);
  }

  #failed(cause: unknown): StoreOutcome {
    this.noteFailure(cause);
    return { result: resultOf(cause) };
  }

  #gauges(status: OstStatus) {
    return {
      ...status,
      announcedGroups: this.#parts.intents.size,
      damagedBlocks: this.#parts.keeping.damage.count,
      failed: status.state === "Failed",
    };
  }
}

/** Reads the objects and their layers, and sets up the accounting of their space. */
async function openObjects(
  { disk, capacityBytes, overcommitPercent, logger }: StoreOptions,
  context: Housekeeping,
  state: DiskState,
): Promise<Pick<Parts, "table" | "budget" | "layers">> {
  const folder = join(disk.dataDir, OBJECTS);
  const found = await readLayerFiles(join(disk.dataDir, LAYERS), logger);
  const damaged = found.filter(({ metadata }) => metadata === undefined);
  const table = await ObjectTable.load(
    {
      folder,
      marksFolder: join(disk.dataDir, MARKS),
      disk: context,
      logger,
      withDamagedLayer: new Set(damaged.map(({ place }) => place.object)),
      releaseLayers: (id) => layers.release(id),
    },
    (message) => {
      state.remember("Checksum", message);
    },
  );
  const budget = new SpaceBudget({
    folder,
    table,
    layers: () => layers.space,
    capacityBytes,
    overcommitPercent,
  });
  const layers: Layers = new Layers({ disk, context, table, budget, state, logger }, found);
  return { table, budget, layers };
}

function ok(done: undefined | Promise<void>): StoreOutcome | Promise<StoreOutcome> {
  return done === undefined ? { result: 0 } : done.then(() => ({ result: 0 }));
}

function payload(bytes: Uint8Array): StoreOutcome {
  return { result: bytes.byteLength, payload: bytes };
}

function readOutcome(read: { readonly payload: Uint8Array; readonly hash: bigint }): StoreOutcome {
  const { payload: bytes, hash } = read;
  if (bytes.byteLength === 0) return { result: 0, hash };
  return { result: bytes.byteLength, hash, payload: bytes };
}
