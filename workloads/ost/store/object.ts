// One Rawstor object of a target, which orders the reads and changes of its bytes. A change itself
// takes one turn (object-bytes.ts). Steps that may wait for the disk (announcing a group, fetching
// cold pages, fdatasync) come before or after it, and an operation rechecks all its conditions
// after every wait.
//
// Order of a write: group announced and old blocks kept for snapshots, both durably -> checksums
// and data to the page cache -> for a sync write, one fdatasync of the file, shared with all others
// that wait. A small write without sync may be answered before its group is announced
// (deferred/writes.ts).
import type { DataRegions, FillToken, ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { FilesError, GroupSync } from "#workloads/platform/files/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";

import type { DiskContext } from "./context.ts";
import { DEFERRED_BYTES_MAX, type LoggedWrite } from "../deferred/log.ts";
import { DeferredWrites } from "../deferred/writes.ts";
import { OstError } from "../errors.ts";
import { groupKey } from "../disk/intents.ts";
import { BLOCK_BYTES, GROUP_BYTES, groupCount, segmentsOf, type Segment } from "../disk/layout.ts";
import { ObjectBytes, type ObjectIdentity } from "./object-bytes.ts";
import type { Checkpoints } from "../volumes/checkpoints.ts";
import type { DirtyRegions } from "../volumes/dirty.ts";
import type { Owner } from "../volumes/owner.ts";
import { FillTracker } from "../volumes/fill-tracker.ts";

/** The additional state of an object that belongs to a volume. */
export interface Owned {
  readonly owner: Owner;
  readonly marks: DirtyRegions;
  readonly checkpoints: Checkpoints;
}

/** Keeps the blocks that snapshots need before an object changes them. */
export interface ChangeGuard {
  /** Returns a promise to wait for, or undefined if the segments may be changed in this turn. */
  prepare(segments: readonly Segment[]): Promise<void> | undefined;
}

/** The kind of a change, which decides which records must be durable before it. */
type Change = "write" | "discard" | "fill";

/** The bytes that were read, and their XXH3 hash. */
export interface ReadBytes {
  readonly payload: Uint8Array;
  readonly hash: bigint;
}

/**
 * After a read has had to wait for the disk this many times, it blocks the event loop, so that no
 * write can interfere.
 */
const COLD_READS_MAX = 3;
/** The number of following groups that are announced when a sequential writer enters a group. */
const ANNOUNCE_AHEAD = 4;
/** Groups of a DISCARD that are handled at a time. */
const DISCARD_GROUPS = 16;
/** Checksum pages that one request for checksums reads at a time. */
const LOADS_AT_ONCE = 16;

/**
 * One stored object. The caller must check bounds. Every operation fails with OST_RELEASED after
 * `release`.
 */
export class StoredObject {
  readonly id: ObjectId;
  readonly handle: number;
  /**
   * The ownership of an object that belongs to a volume. Such an object is served only to that
   * volume's client.
   */
  readonly owned: Owned | undefined;
  /** The change guard, which is set when the object gets its first layer and is never reset. */
  changeGuard: ChangeGuard | undefined;
  readonly #identity: ObjectIdentity;
  readonly #bytes: ObjectBytes;
  readonly #disk: DiskContext;
  readonly #sync: GroupSync;
  readonly #loads = new Map<number, Promise<void>>();
  readonly #deferred = new DeferredWrites({
    apply: (write) => this.#hold(this.#applyDeferred(write)),
    onFailed: (cause) => this.#noteFailure(cause),
  });
  /** Whether a deferred write was cleared in the log since the last sync began. */
  #needsLogSync = false;
  #users = 0;
  #released = false;
  /** Changes up to this count are durable. */
  #syncedCount = 0;
  #fillTracker: FillTracker | undefined;

  constructor(object: ObjectIdentity, disk: DiskContext, owned?: Owned) {
    this.id = object.id;
    this.handle = object.handle;
    this.owned = owned;
    this.#identity = object;
    this.#disk = disk;
    this.#bytes = new ObjectBytes(object, disk, () => {
      disk.opened(this);
    });
    this.#sync = new GroupSync(() => this.#syncNow());
  }

  get sizeBytes(): number {
    return this.#identity.sizeBytes;
  }

  get path(): string {
    return this.#identity.path;
  }

  /** Whether changes exist that are not durable. */
  get unsynced(): boolean {
    return this.#syncedCount < this.#bytes.changeCount;
  }

  /**
   * Reads from `offset` up to at most the end of the object. Throws OST_CHECKSUM if a block is
   * damaged.
   */
  read(offset: number, lengthBytes: number): ReadBytes | Promise<ReadBytes> {
    this.#assertThere();
    const length = Math.max(0, Math.min(lengthBytes, this.sizeBytes - offset));
    const segments = segmentsOf(offset, length);
    const payload = this.#disk.buffers.take(length);
    const earlier = this.#deferred.settle(segments);
    if (earlier !== undefined) {
      return this.#hold(earlier.then(() => this.#readCold(offset, payload, segments)));
    }
    const readAll = (segment: Segment) => this.#bytes.readNow(segment, payload, offset) === "read";
    if (segments.every(readAll)) {
      return { payload, hash: this.#bytes.blockHash(segments) ?? xxh3Direct(payload) };
    }
    return this.#hold(this.#readCold(offset, payload, segments));
  }

  /**
   * Writes all of the payload or none of it; the caller has checked the bounds. With `sync`, the
   * write is durable when it completes.
   */
  write(
    offset: number,
    payload: Uint8Array,
    options: { readonly sync: boolean; readonly hash?: bigint },
  ): undefined | Promise<void> {
    this.#assertThere();
    this.#disk.assertWritable();
    const segments = segmentsOf(offset, payload.byteLength);
    const groups = this.#deferred.settle(segments) ?? this.#prepareGroups(segments, true);
    const kept = this.changeGuard?.prepare(segments);
    const mayDefer = groups !== undefined && kept === undefined && !options.sync;
    if (mayDefer && this.#defer(segments, payload, groups)) return undefined;
    const wait = bothOf(groups, kept) ?? this.#bytes.warm(segments);
    if (wait !== undefined) {
      return this.#hold(this.#writeLater(wait, segments, { payload, ...options }));
    }
    this.#put(segments, payload, options.hash);
    return options.sync ? this.#hold(this.#sync.wait()) : undefined;
  }

  /**
   * Makes the range read as zeros, and frees its whole blocks. The caller has checked the bounds.
   */
  discard(offset: number, lengthBytes: number, sync: boolean): Promise<void> {
    return this.#hold(this.#discard(offset, lengthBytes, sync));
  }

  /** Returns once every change so far is durable. */
  flush(): undefined | Promise<void> {
    const earlier = this.settle();
    return earlier === undefined ? this.syncApplied() : earlier.then(() => this.syncApplied());
  }

  /** Returns once the object's file holds every answered write. */
  settle(): undefined | Promise<void> {
    return this.#deferred.settle();
  }

  /** Resumes a write that an earlier run of the process has deferred. */
  resume(write: LoggedWrite): void {
    this.#deferred.add(Math.floor(write.offset / GROUP_BYTES), write);
  }

  /** Clears the dirty marks of distinct regions in ascending order. */
  async clean(regions: readonly number[]): Promise<void> {
    if (this.owned === undefined) return;
    const { marks, checkpoints } = this.owned;
    const needsMark = (): boolean =>
      !marks.hasDurableMark(regions) || regions.some((region) => this.#deferred.has(region));
    await checkpoints.clean(regions, async () => {
      while (!this.#deferred.isEmpty && needsMark()) await this.settle();
      this.#assertThere();
      marks.clean(regions);
    });
  }

  /**
   * Works like `flush`, but omits the deferred writes, which may be waiting for this sync to make
   * room.
   */
  syncApplied(): undefined | Promise<void> {
    this.#assertThere();
    this.#disk.assertWritable();
    return this.unsynced ? this.#hold(this.#sync.wait()) : undefined;
  }

  /** XXH3 of each block of a range of whole blocks within the object. */
  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    this.#assertThere();
    return this.#hold(this.#checksums(offset, lengthBytes));
  }

  /** The next groups from `first` on that may differ from zeros. */
  async dataRegions(first: number): Promise<DataRegions> {
    await this.settle();
    this.#assertThere();
    return this.#bytes.dataRegions(first);
  }

  /** Reads whole blocks of one group without checking them. They must not change meanwhile. */
  readStored(offset: number, into: Uint8Array): Promise<void> {
    this.#assertThere();
    return this.#hold(this.#bytes.readStored(offset, into));
  }

  /** Numbers of its blocks from `first` on that are known to be damaged, ascending. */
  damagedBlocks(first: number): readonly number[] {
    return this.#disk.damage.blocksOf(this.id, first);
  }

  /** Starts a fill, which will not overwrite later writes. Ends any earlier fill. */
  startFill(token: FillToken): void {
    this.#assertThere();
    this.#fillTracker = new FillTracker(token, this.sizeBytes);
  }

  /**
   * Writes those bytes of a range of whole blocks that were not written since `startFill`. Regions
   * are marked only for the sake of checkpoints. Throws OST_FILL_ENDED.
   */
  fill(token: FillToken, offset: number, payload: Uint8Array): Promise<void> {
    this.#assertThere();
    return this.#hold(this.#fill(token, offset, payload));
  }

  /** Makes whole blocks known-bad; with a token, only those that were not written since. */
  markDamaged(offset: number, hashes: BigUint64Array, token?: FillToken): Promise<void> {
    this.#assertThere();
    return this.#hold(this.#markDamaged(offset, hashes, token));
  }

  /** Stops tracking writes for this fill. Harmless if the fill has ended. */
  endFill(token: FillToken): void {
    if (this.#fillTracker?.token === token) this.#fillTracker = undefined;
  }

  /** Adopts a larger size, which the file and its header must already have. */
  grow(sizeBytes: number): void {
    this.owned?.marks.grow(groupCount(sizeBytes));
    this.#identity.sizeBytes = sizeBytes;
  }

  /**
   * After a crash, recomputes the checksums of a group from its data. They become durable with the
   * next `flush`. Returns how many blocks did not match.
   */
  seal(group: number): Promise<number> {
    return this.#hold(this.#bytes.seal(group));
  }

  /** Makes every later operation fail with OST_RELEASED. */
  release(): void {
    this.#released = true;
    this.owned?.marks.close();
    this.close();
  }

  /** Closes the file if it is idle, and returns whether it did. The next access reopens it. */
  close(): boolean {
    const idle = this.#users === 0 && (!this.unsynced || this.#released);
    if (idle) this.#bytes.close();
    return idle;
  }

  /** Tracks the range before writing, so that a fill never overwrites even a failed write. */
  #put(segments: readonly Segment[], payload: Uint8Array, hash: bigint | undefined): void {
    this.#fillTracker?.add(segments[0]?.offset ?? 0, payload.byteLength);
    this.#bytes.write(segments, payload, hash);
  }

  /** Logs a write and queues it. Returns false if the write has to wait instead. */
  #defer(segments: readonly Segment[], payload: Uint8Array, preparing: Promise<void>): boolean {
    const [segment] = segments;
    if (segment === undefined || segments.length > 1 || this.#deferred.isStuck) return false;
    const { group, offset, lengthBytes } = segment;
    const isWhole = offset % BLOCK_BYTES === 0 && lengthBytes % BLOCK_BYTES === 0;
    if (!isWhole || lengthBytes > DEFERRED_BYTES_MAX) return false;
    // After a power loss, a client assumes that a replica without dirty marks has every
    // acknowledged write.
    if (this.owned?.marks.hasDurableMark() !== true) return false;
    const log = this.#disk.deferredLog;
    if (!log.hasRoom(this.#disk.nowMs())) return false;
    try {
      this.#bytes.reserve(segment);
      const write = log.append(this.id, offset, payload);
      // The preparation may be reading the file, which must not be closed under it.
      const held = this.#deferred.has(group) ? undefined : this.#hold(preparing);
      this.#deferred.add(group, write, held);
    } catch (cause: unknown) {
      // The write takes the ordinary path, and fails there if the disk has no room for it either.
      if (cause instanceof FilesError) return false;
      throw cause;
    }
    this.#fillTracker?.add(offset, lengthBytes);
    return true;
  }

  /**
   * The snapshots got their blocks when the write was deferred, and a new snapshot flushes deferred
   * writes first.
   */
  async #applyDeferred(write: LoggedWrite): Promise<void> {
    const segments = segmentsOf(write.offset, write.payload.byteLength);
    for (;;) {
      this.#assertThere();
      this.#disk.assertWritable();
      const wait = this.#prepareGroups(segments, true);
      if (wait === undefined) break;
      await wait;
    }
    this.#bytes.writeReserved(segments, write.payload);
    this.#disk.deferredLog.clear(write);
    this.#needsLogSync = true;
  }

  #noteFailure(cause: unknown): void {
    if (!(cause instanceof OstError || cause instanceof FilesError)) throw cause;
    this.#disk.noteFailure(cause);
  }

  async #fill(token: FillToken, offset: number, payload: Uint8Array): Promise<void> {
    const segments = segmentsOf(offset, payload.byteLength);
    await this.#ready(segments, "fill");
    for (const { start, end } of this.#trackerOf(token).gaps(offset, payload.byteLength)) {
      const part = payload.subarray(start - offset, end - offset);
      this.#bytes.writeAroundDamage(start, part);
    }
  }

  async #markDamaged(offset: number, hashes: BigUint64Array, token?: FillToken): Promise<void> {
    const segments = segmentsOf(offset, hashes.length * BLOCK_BYTES);
    await this.#ready(segments, token === undefined ? "write" : "fill");
    const tracker = token === undefined ? undefined : this.#trackerOf(token);
    for (const [index, hash] of hashes.entries()) {
      const at = offset + index * BLOCK_BYTES;
      if (tracker?.gaps(at, BLOCK_BYTES).length !== 0) this.#bytes.markDamaged(at, hash);
    }
  }

  #trackerOf(token: FillToken): FillTracker {
    if (this.#fillTracker?.token === token) return this.#fillTracker;
    throw new OstError("OST_FILL_ENDED", `object ${this.id}: no such fill; start one and compare`);
  }

  async #checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    const hashes = new BigUint64Array(lengthBytes / BLOCK_BYTES);
    const segments = segmentsOf(offset, lengthBytes);
    await this.#deferred.settle(segments);
    for (const [index, segment] of segments.entries()) {
      if (index % LOADS_AT_ONCE === 0) {
        await this.#loadAll(segments.slice(index, index + LOADS_AT_ONCE));
        this.#assertThere();
      }
      const into = hashes.subarray((segment.offset - offset) / BLOCK_BYTES);
      while (!this.#bytes.hashes(segment, into)) {
        await this.#loadSums(segment.group);
        this.#assertThere();
      }
    }
    return hashes;
  }

  async #writeLater(
    wait: Promise<void>,
    segments: readonly Segment[],
    write: {
      readonly payload: Uint8Array;
      readonly sync: boolean;
      readonly hash?: bigint;
    },
  ): Promise<void> {
    await wait;
    await this.#ready(segments, "write");
    this.#put(segments, write.payload, write.hash);
    if (write.sync) await this.#sync.wait();
  }

  /**
   * Waits until all these groups can be changed, and returns in that same turn of the event loop.
   */
  async #ready(segments: readonly Segment[], change: Change): Promise<void> {
    await this.#deferred.settle(segments);
    await this.#bytes.warm(segments);
    for (;;) {
      this.#assertThere();
      this.#disk.assertWritable();
      const wait = this.#prepare(segments, change);
      if (wait === undefined) return;
      await wait;
    }
  }

  async #hold<T>(work: Promise<T>): Promise<T> {
    this.#users += 1;
    try {
      return await work;
    } finally {
      this.#users -= 1;
      if (this.#released) this.close();
    }
  }

  #assertThere(): void {
    if (this.#released) throw new OstError("OST_RELEASED", `object ${this.id} is released`);
  }

  async #syncNow(): Promise<void> {
    this.#disk.assertWritable();
    const upTo = this.#bytes.changeCount;
    const startedAtMs = performance.now();
    const log = this.#needsLogSync ? this.#disk.deferredLog : undefined;
    this.#needsLogSync = false;
    try {
      await Promise.all([this.#bytes.sync(), log?.sync()]);
    } catch (cause: unknown) {
      this.#disk.fail(`sync of object ${this.id}`, cause);
      throw cause;
    }
    this.#disk.syncTook(performance.now() - startedAtMs);
    this.#syncedCount = Math.max(this.#syncedCount, upTo);
  }

  async #readCold(
    offset: number,
    payload: Buffer,
    segments: readonly Segment[],
  ): Promise<ReadBytes> {
    for (const segment of segments) {
      for (let tries = 0; this.#bytes.readNow(segment, payload, offset) !== "read"; tries++) {
        await this.#loadSums(segment.group);
        const blocking = tries >= COLD_READS_MAX;
        const attempt = await this.#bytes.readWaiting(segment, payload, offset, blocking);
        this.#assertThere();
        if (attempt === "read") break;
      }
    }
    return { payload, hash: xxh3Direct(payload) };
  }

  /** Returns a promise to wait for, or undefined if the segments can be changed in this turn. */
  #prepare(segments: readonly Segment[], change: Change): Promise<void> | undefined {
    const isMarked = change !== "fill" || this.owned?.checkpoints.isEmpty === false;
    const groups = this.#prepareGroups(segments, isMarked);
    if (this.changeGuard === undefined) return groups;
    // Discarding zeros changes nothing, so trimming free space costs the snapshots nothing.
    const kept =
      change === "discard"
        ? (groups ?? this.changeGuard.prepare(segments.filter((one) => !this.#bytes.isZeros(one))))
        : this.changeGuard.prepare(segments);
    return bothOf(groups, kept);
  }

  /**
   * Prepares the groups. Returns undefined if they are already announced, loaded and, if wanted,
   * marked as dirty.
   */
  #prepareGroups(segments: readonly Segment[], marked: boolean): Promise<void> | undefined {
    const nowMs = this.#disk.nowMs();
    const marks = marked ? this.owned?.marks : undefined;
    const unmarked = marks !== undefined && segments.some(({ group }) => !marks.isMarked(group));
    let announced = true;
    let loaded = true;
    for (const { group } of segments) {
      const key = groupKey(this.handle, group);
      announced = this.#disk.intents.mayWrite(key, nowMs) && announced;
      loaded = this.#bytes.isLoaded(group) && loaded;
    }
    if (!unmarked && announced && loaded) return undefined;
    return allEnded([
      unmarked ? this.#mark(marks, segments) : undefined,
      announced ? undefined : this.#announce(segments, nowMs),
      loaded ? undefined : this.#loadAll(segments),
    ]);
  }

  async #mark(marks: DirtyRegions, segments: readonly Segment[]): Promise<void> {
    try {
      await marks.mark(this.#ahead(segments));
    } catch (cause: unknown) {
      this.#disk.fail("sync of marks", cause);
      throw cause;
    }
  }

  #announce(segments: readonly Segment[], nowMs: number): Promise<void> {
    const wait = this.#disk.intents.announce(this, this.#ahead(segments), nowMs);
    return wait === false
      ? this.#disk.makeRoom()
      : wait.catch((cause: unknown) => {
          this.#disk.fail("sync of intents", cause);
          throw cause;
        });
  }

  /** Groups of the segments, and the next ones if the writer is sequential. */
  #ahead(segments: readonly Segment[]): readonly number[] {
    const groups = segments.map(({ group }) => group);
    const first = groups[0] ?? 0;
    const last = groups.at(-1) ?? 0;
    const sequential = first > 0 && this.#disk.intents.has(groupKey(this.handle, first - 1));
    if (!sequential) return groups;
    const end = Math.min(groupCount(this.sizeBytes), last + ANNOUNCE_AHEAD);
    for (let group = last + 1; group < end; group++) groups.push(group);
    return groups;
  }

  async #loadAll(segments: readonly Segment[]): Promise<void> {
    await allEnded(segments.map(({ group }) => this.#loadSums(group)));
  }

  /**
   * Puts a group's checksums into memory. One load at a time per group: a write to the group needs
   * them in memory, so nothing changes them on the disk while they are being read.
   */
  #loadSums(group: number): Promise<void> {
    if (this.#bytes.isLoaded(group)) return Promise.resolve();
    const running = this.#loads.get(group);
    if (running !== undefined) return running;
    const load = this.#bytes.load(group).finally(() => this.#loads.delete(group));
    this.#loads.set(group, load);
    return load;
  }

  async #discard(offset: number, lengthBytes: number, sync: boolean): Promise<void> {
    const all = segmentsOf(offset, lengthBytes);
    for (let i = 0; i < all.length; i += DISCARD_GROUPS) {
      const segments = all.slice(i, i + DISCARD_GROUPS);
      await this.#ready(segments, "discard");
      for (const segment of segments) {
        this.#fillTracker?.add(segment.offset, segment.lengthBytes);
        this.#bytes.discard(segment);
      }
    }
    if (sync) await this.#sync.wait();
  }
}

function bothOf(
  one: Promise<void> | undefined,
  other: Promise<void> | undefined,
): Promise<void> | undefined {
  return one === undefined || other === undefined ? (one ?? other) : allEnded([one, other]);
}

/** Waits for all even if one fails, so that the object's file is not closed under the others. */
async function allEnded(waits: readonly (Promise<void> | undefined)[]): Promise<void> {
  const results = await Promise.allSettled(waits.filter((wait) => wait !== undefined));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
