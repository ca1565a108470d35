// The shared state of one disk's objects, and their background work: groups that were not written
// for a while are synced and taken back, files that are idle are closed.
import { LRUCache } from "lru-cache";

import type { Logger, PlatformError } from "#api/base/index.ts";
import type { BufferPool } from "#workloads/platform/bytes/index.ts";

import type { Closable, DiskContext } from "./context.ts";
import type { Continuity } from "../disk/continuity.ts";
import type { DeferredLog } from "../deferred/log.ts";
import { probeDisk } from "../disk/disk-probe.ts";
import type { DiskState } from "../disk/disk-state.ts";
import { groupKey, type GroupKey, type Intents } from "../disk/intents.ts";
import type { OstMetrics } from "../metrics.ts";
import { Damage } from "../scrub/damage.ts";
import type { WriteGuard } from "../disk/write-guard.ts";
import { observeSpace } from "../disk/space.ts";

/** The maximum number of checksum pages in memory: 64 MiB, which covers 32 GiB of data. */
const SUMS_PAGES_MAX = 16384;
const OPEN_FILES_MAX = 2048;
/** A group that was not written for this long is synced, and its write intent is cleared. */
const IDLE_MS = 5000;
const SWEEP_MS = 1000;
const SLOTS_PER_SWEEP = 2048;

/** The parts of an object that housekeeping needs. */
export interface Attended {
  syncApplied(): undefined | Promise<void>;
}

/** The folder of the disk, and the parts that housekeeping updates. */
export interface HousekeepingOptions {
  readonly folder: string;
  /** The path of the superblock. */
  readonly superblock: string;
  readonly intents: Intents;
  readonly continuity: Continuity;
  readonly deferredLog: DeferredLog;
  readonly buffers: BufferPool;
  readonly state: DiskState;
  readonly metrics: OstMetrics;
  readonly logger: Logger;
}

/** The housekeeping of a disk. It begins to sweep when `start` is called. */
export class Housekeeping implements DiskContext {
  readonly intents: Intents;
  readonly continuity: Continuity;
  readonly deferredLog: DeferredLog;
  readonly sums = new LRUCache<GroupKey, BigUint64Array>({ max: SUMS_PAGES_MAX });
  readonly buffers: BufferPool;
  readonly damage = new Damage();
  /** The write guard, which is set once, when the store finds the disk to be overcommitted. */
  guard: WriteGuard | undefined;
  readonly #options: HousekeepingOptions;
  /** Groups that a failed sync of an earlier run may have torn. */
  readonly #doubted = new Set<GroupKey>();
  /** Objects with an open file, least recently opened first. */
  readonly #open = new Set<Closable>();
  #find: (handle: number) => Attended | undefined = () => undefined;
  #room: Promise<void> | undefined;
  #sweep: NodeJS.Timeout | undefined;
  #sweeping: Promise<void> = Promise.resolve();

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    this.intents = options.intents;
    this.continuity = options.continuity;
    this.deferredLog = options.deferredLog;
    this.buffers = options.buffers;
  }

  get failedSyncs(): number {
    return this.#options.state.failedSyncs;
  }

  /** Starts the periodic sweep. `find` looks up an object by its handle. */
  start(find: (handle: number) => Attended | undefined): void {
    this.#find = find;
    this.#sweep = setInterval(() => {
      this.#sweeping = this.#sweepIdle(this.nowMs() - IDLE_MS);
    }, SWEEP_MS).unref();
  }

  /** Stops sweeping and waits for the sweep that runs. */
  async stop(): Promise<void> {
    clearInterval(this.#sweep);
    await this.#sweeping;
  }

  /** Makes everything durable and marks all groups clean. */
  async takeBackAll(): Promise<void> {
    await this.#takeBack(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    await this.intents.sync();
  }

  /** Records that the group may lack acknowledged writes because of a failure before this run. */
  doubt(group: GroupKey): void {
    this.#doubted.add(group);
  }

  nowMs(): number {
    return performance.now();
  }

  assertWritable(): void {
    this.#options.state.assertWritable();
  }

  assertReadable(): void {
    probeDisk(this.#options.superblock);
  }

  inDoubt(group: GroupKey): boolean {
    if (this.#options.state.state !== "Failed") return false;
    return this.#doubted.has(group) || this.intents.has(group);
  }

  fail(what: string, cause: unknown): void {
    this.#options.state.fail(what, cause);
  }

  noteFailure(cause: unknown): void {
    this.#options.state.noteFailure(cause);
  }

  damaged({ message }: PlatformError): void {
    const { metrics, state, logger } = this.#options;
    metrics.damaged();
    state.remember("Checksum", message);
    logger.error("damaged block", { error: message });
  }

  makeRoom(): Promise<void> {
    this.#room ??= this.#makeRoom();
    return this.#room;
  }

  opened(object: Closable): void {
    this.#open.delete(object);
    this.#open.add(object);
    if (this.#open.size > OPEN_FILES_MAX) this.#closeIdle();
  }

  syncTook(ms: number): void {
    this.#options.metrics.syncTook(ms);
  }

  async #sweepIdle(beforeMs: number): Promise<void> {
    await this.#sweeping;
    const { state, folder } = this.#options;
    if (state.fullNotice !== undefined) {
      const space = await observeSpace(folder);
      state.hasRoom(this.guard?.availableBytes(space) ?? space.availableBytes);
    }
    await this.#takeBack(beforeMs, SLOTS_PER_SWEEP);
  }

  /** Syncs the groups that were not written since `beforeMs`, and clears their write intents. */
  async #takeBack(beforeMs: number, most: number): Promise<void> {
    for (const [handle, groups] of this.intents.idle(beforeMs, most)) {
      const keys = groups.map((group) => groupKey(handle, group));
      const before = keys.map((key) => this.intents.touchedAtMs(key));
      try {
        await this.#find(handle)?.syncApplied();
      } catch {
        return; // The disk's state now records the failure, and no client is waiting for an answer.
      }
      keys.forEach((key, index) => {
        if (this.intents.touchedAtMs(key) === before[index]) this.intents.takeBack(key);
      });
    }
  }

  async #makeRoom(): Promise<void> {
    await this.#takeBack(this.nowMs(), SLOTS_PER_SWEEP);
    this.#room = undefined;
  }

  #closeIdle(): void {
    for (const object of this.#open) {
      if (this.#open.size <= OPEN_FILES_MAX / 2) return;
      if (object.close()) this.#open.delete(object);
    }
  }
}
