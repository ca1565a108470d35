// The blocks that one layer stores. chain.ts decides which blocks those are, and holds the lock of
// a span while it reads or changes it here.
//
// Order of `put`: data to the page cache -> record durable in the journal -> index entries to the
// page cache. A block counts as held only after the last step, and everything that needs disk space
// happens in the first. A checkpoint later syncs the file, and after that the group bitmap.
import { closeSync, constants, openSync, statSync } from "node:fs";

import type { LRUCache } from "lru-cache";

import type { ChainLayer, LayerState, ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { UNKNOWN_CHECKSUM } from "#workloads/core/rawstor/ost/index.ts";
import {
  FilesError,
  GroupSync,
  punchHole,
  syncData,
  toFilesError,
  writeFullySync,
} from "#workloads/platform/files/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import type { DiskContext } from "../store/context.ts";
import { OstError } from "../errors.ts";
import { groupKey, type GroupKey } from "../disk/intents.ts";
import {
  BLOCK_BYTES,
  dataPosition,
  GROUP_BLOCKS,
  groupCount,
  SUMS_BYTES,
  sumsPosition,
  ZERO_BLOCK_HASH,
} from "../disk/layout.ts";
import { readBlocks, writeEntries } from "../disk/read-blocks.ts";
import type { Journal, Journaled } from "./journal.ts";
import type { JournalRecord } from "./journal-format.ts";
import { writeHeaders, type LayerMetadata, type LayerPlace } from "./layer-files.ts";
import { SECTOR_BYTES, trailerOf, type GroupBitmap, type LayerHeader } from "./layer-format.ts";
import { bytesOf, groupOf, hashesOf, runsOf, type Span } from "./spans.ts";

/**
 * A write of more blocks than this is synced in place, instead of being written twice through the
 * journal.
 */
const RECORD_BLOCKS_MAX = 64;
const noData = new Uint8Array(0);

/** The services that all layers of a disk share. */
export interface LayerContext {
  readonly disk: DiskContext;
  /** Index pages by group. A page in memory equals the one in the page cache. */
  readonly pages: LRUCache<GroupKey, BigUint64Array>;
}

/** The content of a span, with the checksum that each block should have. */
export interface Blocks {
  readonly span: Span;
  readonly data: Uint8Array;
  readonly hashes: BigUint64Array;
}

/** One layer and its file. */
export class Layer implements ChainLayer, Journaled {
  readonly place: LayerPlace;
  /** Unique among all layers of this run of the process. */
  readonly handle: number;
  readonly #context: LayerContext;
  readonly #groups: GroupBitmap;
  readonly #absent: bigint;
  readonly #loads = new Map<number, Promise<BigUint64Array>>();
  /**
   * The groups whose index page could not be read. All their blocks count as held and damaged.
   * `#page` adds a group, and `settle` removes it once that page is durable in the file.
   */
  readonly #lostPages = new Set<number>();
  readonly #syncs = new SerialQueue();
  /** Syncs blocks that no record carries. The bitmap can wait, because a replay sets its bits. */
  readonly #dataSync = new GroupSync(() => this.#durably(syncData));
  #header: LayerHeader;
  #fd: number | undefined;
  #users = 0;
  /** Whether the file has changed since the last `sync` began. */
  #isChanged = false;
  #isRemoved = false;
  /** The last result of `storedBytes`. Writes, punches and syncs reset it. */
  #storedBytes: number | undefined;

  constructor(file: LayerMetadata & { place: LayerPlace; handle: number }, context: LayerContext) {
    this.place = file.place;
    this.handle = file.handle;
    this.#header = file.header;
    this.#groups = file.groups;
    this.#absent = BigInt(`0x${file.header.absent}`);
    this.#context = context;
  }

  get id(): ObjectId {
    return this.place.id;
  }

  get header(): LayerHeader {
    return this.#header;
  }

  get name(): string {
    return this.#header.name;
  }

  get sequence(): number {
    return this.#header.sequence;
  }

  get sizeBytes(): number {
    return this.#header.sizeBytes;
  }

  get state(): LayerState {
    return this.#header.state;
  }

  /** The disk space that the file takes now. */
  get storedBytes(): number {
    return (this.#storedBytes ??= allocatedBytes(this.place.path));
  }

  /** Whether no group has an index page. */
  get isEmpty(): boolean {
    for (let group = 0; group < groupCount(this.sizeBytes); group++) {
      if (this.hasGroup(group)) return false;
    }
    return true;
  }

  /** Whether the layer may hold a block of the group. False means that it certainly holds none. */
  hasGroup(group: number): boolean {
    return this.#groups.has(group) && group * GROUP_BLOCKS * BLOCK_BYTES < this.sizeBytes;
  }

  /** All blocks of a group that lie within the layer's size. */
  spanOfGroup(group: number): Span {
    return this.clip({ first: group * GROUP_BLOCKS, count: GROUP_BLOCKS });
  }

  /** The part of a span that lies within the layer's size; it may be empty. */
  clip({ first, count }: Span): Span {
    return { first, count: Math.max(0, Math.min(count, this.sizeBytes / BLOCK_BYTES - first)) };
  }

  /** Whether an index entry stands for a block that the layer holds. */
  isHeld(entry: bigint | undefined): boolean {
    return entry !== this.#absent;
  }

  /** The runs of a span that the layer lacks; undefined if its index page is not in memory. */
  absentNow(span: Span): readonly Span[] | undefined {
    if (!this.hasGroup(groupOf(span))) return [span];
    if (this.#lostPages.has(groupOf(span))) return undefined;
    const page = this.#context.pages.get(groupKey(this.handle, groupOf(span)));
    return page && runsOf(span, (block) => !this.isHeld(page[block % GROUP_BLOCKS]));
  }

  /** Divides a span into the runs that the layer holds and those that it lacks. */
  async split(span: Span): Promise<{ held: readonly Span[]; absent: readonly Span[] }> {
    if (!this.hasGroup(groupOf(span))) return { held: [], absent: [span] };
    const page = await this.#page(groupOf(span));
    const isHeld = (block: number): boolean => this.isHeld(page[block % GROUP_BLOCKS]);
    return { held: runsOf(span, isHeld), absent: runsOf(span, (block) => !isHeld(block)) };
  }

  /**
   * Durably replaces an index page that could not be read. Call it before a change relies on
   * `split`: if the old page became readable again, it would show the changed blocks as absent.
   */
  async settle(group: number): Promise<void> {
    if (!this.#lostPages.has(group)) return;
    this.#write(new Uint8Array(lostPage().buffer), sumsPosition(group));
    await this.sync();
    this.#lostPages.delete(group);
  }

  /** The stored checksums of a span that the layer holds. */
  async hashes(span: Span): Promise<BigUint64Array> {
    const first = span.first % GROUP_BLOCKS;
    return (await this.#page(groupOf(span))).slice(first, first + span.count);
  }

  /** Fills `data` with the blocks of a span that the layer holds, without checking them. */
  async readStored({ span, data, hashes }: Blocks): Promise<void> {
    const isZeros = (block: number): boolean => hashes[block - span.first] === ZERO_BLOCK_HASH;
    for (const run of runsOf(span, isZeros)) bytesOf(data, span.first, run).fill(0);
    for (const run of runsOf(span, (block) => !isZeros(block))) {
      const position = dataPosition(run.first * BLOCK_BYTES);
      const into = bytesOf(data, span.first, run);
      await this.#use((fd) => readBlocks(fd, into, position, this.#context.disk));
    }
  }

  /** Durably stores blocks, replacing any that the layer already holds. */
  async put({ span, data, hashes }: Blocks, journal: Journal): Promise<void> {
    const isZeros = (block: number): boolean => hashes[block - span.first] === ZERO_BLOCK_HASH;
    const filled = runsOf(span, (block) => !isZeros(block), RECORD_BLOCKS_MAX);
    // A held block may have an earlier journal record, and only a newer record can override its
    // replay.
    const isInPlace =
      filled.reduce((sum, { count }) => sum + count, 0) > RECORD_BLOCKS_MAX &&
      (await this.split(span)).held.length === 0;
    this.#ensurePage(groupOf(span));
    for (const run of filled) this.#writeData(run, bytesOf(data, span.first, run));
    const commit = (run: Span, bytes: Uint8Array): Promise<void> => {
      const entries = hashesOf(hashes, span.first, run);
      return journal.commit(this, { layer: this.id, span: run, entries, data: bytes });
    };
    if (isInPlace) {
      await this.#dataSync.wait();
      await commit(span, noData);
      return;
    }
    await Promise.all([
      ...filled.map((run) => commit(run, bytesOf(data, span.first, run))),
      ...runsOf(span, isZeros).map((run) => commit(run, noData)),
    ]);
  }

  /** Writes the index entries of a durable record. */
  async apply({ span, entries }: JournalRecord): Promise<void> {
    const group = groupOf(span);
    const key = groupKey(this.handle, group);
    let page = this.#context.pages.get(key);
    // The page must be in memory in the turn of the write, so that no load can miss the write.
    for (; page === undefined || this.#lostPages.has(group); page = this.#context.pages.get(key)) {
      await this.#page(group);
      await this.settle(group);
    }
    const index = span.first % GROUP_BLOCKS;
    this.#isChanged = true;
    this.#storedBytes = undefined;
    writeEntries(this.#open(), { page, position: sumsPosition(group) }, index, entries);
    page.set(entries, index);
    this.#context.disk.damage.changed(this.id, span.first, span.count);
  }

  /** Repeats the effects of `put` for a record, after a crash. */
  async replay(record: JournalRecord): Promise<void> {
    this.#ensurePage(groupOf(record.span));
    this.#writeData(record.span, record.data);
    await this.apply(record);
  }

  /** Drops the layer's blocks of the group. `punch` then frees their space. */
  drop(group: number): void {
    this.#groups.set(group, false);
    this.#lostPages.delete(group);
    this.#isChanged = true;
    this.#context.pages.delete(groupKey(this.handle, group));
    this.#context.disk.damage.changed(this.id, group * GROUP_BLOCKS, GROUP_BLOCKS);
  }

  /** Frees the space of dropped groups, once it is durable that they are dropped. */
  async punch(groups: readonly number[]): Promise<void> {
    await this.sync();
    this.#storedBytes = undefined;
    for (const group of this.#isRemoved ? [] : groups) {
      const lengthBytes = SUMS_BYTES + this.spanOfGroup(group).count * BLOCK_BYTES;
      try {
        punchHole(this.#open(), sumsPosition(group), lengthBytes);
      } catch (cause: unknown) {
        // If the file system cannot punch holes, the space is freed when the file is removed.
        if (!(cause instanceof FilesError) || cause.code !== "FILES_UNSUPPORTED") throw cause;
      }
    }
  }

  /**
   * Durably rewrites both headers and the bitmap as they were read, before any other change. After
   * a failed sync, Linux keeps their new content in the page cache but never writes it again.
   */
  async rewriteMetadata(): Promise<void> {
    await this.#durably(async (fd) => {
      const { bitmapAt } = trailerOf(this.sizeBytes);
      writeHeaders(fd, this.#header);
      for (const { at, bytes } of this.#groups.takeAll()) writeFullySync(fd, bytes, bitmapAt + at);
      await syncData(fd);
    });
  }

  /** Durably changes the header. */
  async update(
    change: Partial<Pick<LayerHeader, "state" | "reservedBytes" | "refusedSince">>,
  ): Promise<void> {
    await this.#durably(async (fd) => {
      const header = Object.assign({}, this.#header, change);
      writeHeaders(fd, header);
      await syncData(fd);
      this.#header = header;
    });
  }

  /** Makes everything durable that was written before the call. */
  sync(): Promise<void> {
    return this.#durably(async (fd) => {
      // The bitmap's changes are taken first, because a bit may reach the disk only after the index
      // page that it stands for.
      const sectors = this.#groups.takeChanges();
      if (!this.#isChanged && sectors.length === 0) return;
      this.#isChanged = false;
      await syncData(fd);
      this.#storedBytes = undefined;
      const { bitmapAt } = trailerOf(this.sizeBytes);
      for (const { at, bytes } of sectors) writeFullySync(fd, bytes, bitmapAt + at);
      if (sectors.length > 0) await syncData(fd);
    });
  }

  /** Closes the file if it is idle, and returns whether it did. The next access reopens it. */
  close(): boolean {
    if (this.#users > 0 || (this.#isChanged && !this.#isRemoved)) return false;
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
    return true;
  }

  /** The file is about to be removed, so a checkpoint need not sync it any more. */
  async abandon(): Promise<void> {
    this.#isRemoved = true;
    this.#context.disk.damage.forget(this.id);
    await this.#syncs.drained();
    this.close();
  }

  #durably(work: (fd: number) => Promise<void>): Promise<void> {
    const { disk } = this.#context;
    return this.#syncs.run(async () => {
      if (this.#isRemoved) return;
      disk.assertWritable();
      await this.#use(work).catch((cause: unknown) => {
        disk.fail(`sync of layer ${this.name} of object ${this.place.object}`, cause);
        throw cause;
      });
    });
  }

  #ensurePage(group: number): void {
    if (this.hasGroup(group)) return;
    const page = new BigUint64Array(GROUP_BLOCKS).fill(this.#absent);
    this.#write(new Uint8Array(page.buffer), sumsPosition(group));
    this.#context.pages.set(groupKey(this.handle, group), page);
    this.#groups.set(group, true);
  }

  #writeData(span: Span, data: Uint8Array): void {
    this.#context.disk.damage.changed(this.id, span.first, span.count);
    this.#write(data, dataPosition(span.first * BLOCK_BYTES));
  }

  #write(bytes: Uint8Array, position: number): void {
    this.#isChanged = true;
    this.#storedBytes = undefined;
    writeFullySync(this.#open(), bytes, position);
  }

  /** The index page of a group that has one. Concurrent callers share one load. */
  #page(group: number): BigUint64Array | Promise<BigUint64Array> {
    const key = groupKey(this.handle, group);
    const known = this.#context.pages.get(key) ?? this.#loads.get(group);
    if (known !== undefined) return known;
    const load = this.#use(async (fd) => {
      const page = this.#lostPages.has(group) ? lostPage() : await this.#readPage(fd, group);
      this.#context.pages.set(key, page);
      return page;
    }).finally(() => this.#loads.delete(group));
    this.#loads.set(group, load);
    return load;
  }

  async #readPage(fd: number, group: number): Promise<BigUint64Array> {
    const { disk } = this.#context;
    const page = new BigUint64Array(GROUP_BLOCKS);
    const unreadable = await readBlocks(fd, new Uint8Array(page.buffer), sumsPosition(group), disk);
    if (unreadable.length === 0) return page;
    this.#lostPages.add(group);
    const { first, count } = this.spanOfGroup(group);
    disk.damage.add(
      this.id,
      Array.from({ length: count }, (_, index) => first + index),
    );
    const where = `layer ${this.name} of object ${this.place.object}: group ${String(group)}`;
    disk.damaged(new OstError("OST_CHECKSUM", `${where} has an index page that cannot be read`));
    return lostPage();
  }

  async #use<T>(work: (fd: number) => Promise<T>): Promise<T> {
    this.#users += 1;
    try {
      return await work(this.#open());
    } finally {
      this.#users -= 1;
    }
  }

  #open(): number {
    if (this.#fd !== undefined) return this.#fd;
    try {
      this.#fd = openSync(this.place.path, constants.O_RDWR);
    } catch (cause: unknown) {
      throw toFilesError(`open layer ${this.name} of object ${this.place.object}`, cause);
    }
    this.#context.disk.opened(this);
    return this.#fd;
  }
}

function lostPage(): BigUint64Array {
  return new BigUint64Array(GROUP_BLOCKS).fill(UNKNOWN_CHECKSUM);
}

/** The disk space that a file takes; 0 if it has just been removed. */
export function allocatedBytes(path: string): number {
  try {
    return (statSync(path, { throwIfNoEntry: false })?.blocks ?? 0) * SECTOR_BYTES;
  } catch (cause: unknown) {
    throw toFilesError(`stat ${path}`, cause);
  }
}
