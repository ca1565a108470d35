// The bytes of one object and their checksums in the page cache: every method except `warm`, `load`
// and `seal` is synchronous, so that data, checksums on the disk and checksums in memory never
// disagree and two changes never mix. object.ts decides which changes may run when.
import { closeSync, constants, openSync } from "node:fs";

import { assert } from "#api/base/index.ts";
import type { DataRegions, ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { standsFor, UNKNOWN_CHECKSUM } from "#workloads/core/rawstor/ost/index.ts";
import {
  FilesError,
  punchHole,
  reserveSpace,
  syncData,
  toFilesError,
  writeFullySync,
} from "#workloads/platform/files/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { mismatches, sumBlocks } from "../disk/blocks.ts";
import type { DiskContext } from "./context.ts";
import { findDataRegions } from "../disk/data-regions.ts";
import { OstError } from "../errors.ts";
import { FailedReads } from "../disk/failed-reads.ts";
import { groupKey, type GroupKey } from "../disk/intents.ts";
import { checksumOfDamaged, fillerOf, reseal, unverifiedPage } from "../disk/known-bad.ts";
import type { Segment } from "../disk/layout.ts";
import {
  BLOCK_BYTES,
  dataPosition,
  GROUP_BLOCKS,
  GROUP_BYTES,
  groupCount,
  segmentsOf,
  SUMS_BYTES,
  sumsPosition,
} from "../disk/layout.ts";
import { isReadFromCache, readBlocks, readBlocksSync, writeEntries } from "../disk/read-blocks.ts";

/** The identity and location of an object. */
export interface ObjectIdentity {
  readonly id: ObjectId;
  /** Unique among all objects of this run of the process. */
  readonly handle: number;
  readonly path: string;
  /** The object's current size. Only object.ts changes it, when the object grows. */
  sizeBytes: number;
}

/** The result of trying to read a segment without waiting. */
export type ReadAttempt = "read" | "would-wait";

const zeroBlock = new Uint8Array(BLOCK_BYTES);

function blockStartOf(offset: number): number {
  return offset - (offset % BLOCK_BYTES);
}

/** The blocks that cover a segment: first index within the group, count, and where they start. */
function cover(segment: Segment) {
  const start = segment.offset - (segment.offset % BLOCK_BYTES);
  const end = Math.ceil((segment.offset + segment.lengthBytes) / BLOCK_BYTES) * BLOCK_BYTES;
  const first = (start % GROUP_BYTES) / BLOCK_BYTES;
  return { start, end, first, count: (end - start) / BLOCK_BYTES };
}

/** The open file of one object. It must not be used after `close`. */
export class ObjectBytes {
  readonly #object: ObjectIdentity;
  readonly #disk: DiskContext;
  readonly #onOpen: () => void;
  readonly #reads = new FailedReads();
  #fd: number | undefined;
  #changeCount = 0;

  constructor(object: ObjectIdentity, disk: DiskContext, onOpen: () => void) {
    this.#object = object;
    this.#disk = disk;
    this.#onOpen = onOpen;
  }

  /** A counter that grows with every change. */
  get changeCount(): number {
    return this.#changeCount;
  }

  /** Returns once every change made before the call is durable. Throws FILES_IO. */
  sync(): Promise<void> {
    return syncData(this.#open());
  }

  /** Closes the file. It is reopened on the next access. */
  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }

  /** Whether the group's checksums are in memory. */
  isLoaded(group: number): boolean {
    return this.#disk.sums.has(this.#key(group));
  }

  /**
   * Puts the group's checksums into memory; no other call loads or changes them meanwhile. Throws
   * OST_FAILED if the disk may hold an older state of data and checksums alike.
   */
  async load(group: number): Promise<void> {
    if (this.#disk.inDoubt(this.#key(group))) {
      const where = `object ${this.#object.id}: group ${String(group)}`;
      throw new OstError("OST_FAILED", `${where} was being written when a sync failed`);
    }
    const page = (await this.#readSums(group)) ?? (await this.#substituteSums(group));
    this.#disk.sums.set(this.#key(group), page);
  }

  /** The stored checksums of a group; undefined if their sector is bad. */
  async #readSums(group: number): Promise<BigUint64Array | undefined> {
    const page = new BigUint64Array(GROUP_BLOCKS);
    const bytes = new Uint8Array(page.buffer);
    const unreadable = await readBlocks(this.#open(), bytes, sumsPosition(group), this.#disk);
    return unreadable.length === 0 ? page : undefined;
  }

  /**
   * Substitutes a checksum page under which every block of the group reads as damaged. The page is
   * written to the disk only with the group's next change.
   */
  async #substituteSums(group: number): Promise<BigUint64Array> {
    const data = Buffer.allocUnsafe(this.#groupBlocks(group) * BLOCK_BYTES);
    const unreadable = await this.#readData(group * GROUP_BYTES, data);
    const all = Array.from({ length: this.#groupBlocks(group) }, (_, index) => index);
    this.#report(group * GROUP_BYTES, all, "has a checksum page that cannot be read");
    return unverifiedPage(data, unreadable);
  }

  #readData(offset: number, into: Uint8Array): Promise<readonly number[]> {
    return readBlocks(this.#open(), into, dataPosition(offset), this.#disk);
  }

  #readDataSync(offset: number, into: Uint8Array): readonly number[] {
    return readBlocksSync(this.#open(), into, dataPosition(offset), this.#disk);
  }

  /**
   * Copies a segment to its place in `payload`, which starts at `base` of the object, if neither
   * data nor checksums have to be waited for. Throws OST_CHECKSUM.
   */
  readNow(segment: Segment, payload: Buffer, base: number): ReadAttempt {
    const sums = this.#disk.sums.get(this.#key(segment.group));
    if (sums === undefined) return "would-wait";
    const { start, end } = cover(segment);
    const failed = this.#reads.within(start, end);
    if (failed.length > 0) throw this.#report(start, failed, "cannot be read");
    const whole = start === segment.offset && end === segment.offset + segment.lengthBytes;
    const at = segment.offset - base;
    const into = payload.subarray(at, at + segment.lengthBytes);
    const blocks = whole ? into : Buffer.allocUnsafe(end - start);
    if (!isReadFromCache(this.#open(), blocks, dataPosition(start))) return "would-wait";
    this.#check(blocks, sums, start);
    if (!whole) blocks.copy(into, 0, segment.offset - start);
    return "read";
  }

  /**
   * Like `readNow`, but waits for the disk. With `blocking`, it blocks the event loop meanwhile. It
   * still returns `would-wait` if these blocks were changed during the wait.
   */
  async readWaiting(
    segment: Segment,
    payload: Buffer,
    base: number,
    blocking: boolean,
  ): Promise<ReadAttempt> {
    const { start, end } = cover(segment);
    const blocks = Buffer.allocUnsafe(end - start);
    const read = this.#reads.begin(start, end);
    let unreadable: readonly number[] = [];
    try {
      unreadable = blocking
        ? this.#readDataSync(start, blocks)
        : await this.#readData(start, blocks);
    } finally {
      this.#reads.end(read, unreadable);
    }
    const sums = this.#disk.sums.get(this.#key(segment.group));
    if (sums === undefined || read.isChanged) return "would-wait";
    this.#check(blocks, sums, start, unreadable);
    const from = segment.offset - start;
    blocks.copy(payload, segment.offset - base, from, from + segment.lengthBytes);
    return "read";
  }

  /**
   * The XXH3 of the bytes just read in this turn, if they are one whole block. The block is
   * verified: its checksum has been compared with the bytes, so the bytes need not be hashed again
   * for the wire.
   */
  blockHash(segments: readonly Segment[]): bigint | undefined {
    const [segment] = segments;
    if (segment?.lengthBytes !== BLOCK_BYTES || segment.offset % BLOCK_BYTES !== 0)
      return undefined;
    if (segments.length > 1) return undefined;
    const sum = this.#disk.sums.get(this.#key(segment.group))?.[cover(segment).first];
    return sum === undefined ? undefined : sum ^ zeroSum;
  }

  /** Copies the XXH3 of each block of a segment to `into`; false if they are not in memory. */
  hashes(segment: Segment, into: BigUint64Array): boolean {
    const sums = this.#disk.sums.get(this.#key(segment.group));
    if (sums === undefined) return false;
    const { start, first, count } = cover(segment);
    for (let i = 0; i < count; i++) into[i] = (sums[first + i] ?? 0n) ^ zeroSum;
    const [{ damage }, { id }] = [this.#disk, this.#object];
    if (damage.countOf(id) === 0) return true;
    for (let i = 0; i < count; i++) {
      if (damage.has(id, start / BLOCK_BYTES + i)) into[i] = checksumOfDamaged(into[i] ?? zeroSum);
    }
    return true;
  }

  /** The next groups from `first` on that are not holes. */
  dataRegions(first: number): DataRegions {
    const groups = { first, count: groupCount(this.#object.sizeBytes) };
    return findDataRegions(this.#open(), groups, (one) => this.#disk.intents.has(this.#key(one)));
  }

  /** Whether the checksums in memory show that the segment's blocks are all zeros. */
  isZeros(segment: Segment): boolean {
    const { first, count } = cover(segment);
    const sums = this.#disk.sums.get(this.#key(segment.group));
    return sums?.subarray(first, first + count).every((sum) => sum === 0n) ?? false;
  }

  /** Reads whole blocks of one group without checking them. Unreadable ones come back as zeros. */
  async readStored(offset: number, into: Uint8Array): Promise<void> {
    await this.#readData(offset, into);
  }

  /** Loads the partly covered blocks into the page cache. Undefined if they are already there. */
  warm(segments: readonly Segment[]): Promise<void> | undefined {
    if (segments.every(isWholeBlocks)) return undefined;
    const cold = edgesOf(segments).filter(
      (start) => !isReadFromCache(this.#open(), scratch, dataPosition(start)),
    );
    return cold.length === 0 ? undefined : this.#fetch(cold);
  }

  async #fetch(starts: readonly number[]): Promise<void> {
    const block = Buffer.allocUnsafe(BLOCK_BYTES);
    for (const start of starts) await this.#readData(start, block);
  }

  /**
   * Writes `payload` over the segments, whose checksums are in memory; `hash` is its XXH3 if known.
   * Damage in a block that is partly kept throws OST_CHECKSUM before anything is written.
   */
  write(segments: readonly Segment[], payload: Uint8Array, hash?: bigint): void {
    if (this.#disk.guard !== undefined) {
      const newBytes = this.#newBytes(segments);
      if (newBytes > 0) this.#disk.guard.take(newBytes, this.#disk.nowMs());
    }
    this.writeReserved(segments, payload, hash);
  }

  /** Allocates whole blocks and their checksum page ahead of a write. Throws FilesError. */
  reserve({ group, offset, lengthBytes }: Segment): void {
    this.#disk.guard?.take(SUMS_BYTES + lengthBytes, this.#disk.nowMs());
    reserveSpace(this.#open(), sumsPosition(group), SUMS_BYTES);
    reserveSpace(this.#open(), dataPosition(offset), lengthBytes);
  }

  /** Like `write`, for when the disk is known to have room. */
  writeReserved(segments: readonly Segment[], payload: Uint8Array, hash?: bigint): void {
    const base = segments[0]?.offset ?? 0;
    // The hash in the request equals that of the stored block only if the payload is exactly one
    // block.
    const known = payload.byteLength === BLOCK_BYTES ? hash : undefined;
    const parts = segments.map((segment) => {
      const at = segment.offset - base;
      const data = payload.subarray(at, at + segment.lengthBytes);
      return { segment, data, fresh: this.#freshSums(segment, data, known) };
    });
    for (const { segment, data, fresh } of parts) this.#writeSegment(segment, data, fresh);
  }

  /** Makes the block at `offset` known-bad, unless its checksum stands for `hash` already. */
  markDamaged(offset: number, hash: bigint): void {
    const segment = { group: Math.floor(offset / GROUP_BYTES), offset, lengthBytes: BLOCK_BYTES };
    const expected = checksumOfDamaged(hash);
    const stored = (this.#sums(segment.group)[cover(segment).first] ?? 0n) ^ zeroSum;
    if (standsFor(stored, expected)) return;
    this.write([segment], fillerOf(1), expected);
    this.#disk.damage.add(this.#object.id, [offset / BLOCK_BYTES]);
  }

  /**
   * Works like `write`, but a damaged block that is partly kept becomes known-bad instead of
   * failing the write.
   */
  writeAroundDamage(offset: number, payload: Uint8Array): void {
    try {
      this.write(segmentsOf(offset, payload.byteLength), payload);
    } catch (cause: unknown) {
      if (!(cause instanceof OstError) || cause.code !== "OST_CHECKSUM") throw cause;
      const [head, tail] = [blockStartOf(offset), blockStartOf(offset + payload.byteLength - 1)];
      if (head === tail) return this.markDamaged(head, UNKNOWN_CHECKSUM);
      const border = (offset === head ? tail : head + BLOCK_BYTES) - offset;
      this.writeAroundDamage(offset, payload.subarray(0, border));
      this.writeAroundDamage(offset + border, payload.subarray(border));
    }
  }

  /** An upper bound of the bytes that a write allocates. A block of zeros counts as a hole. */
  #newBytes(segments: readonly Segment[]): number {
    let blocks = 0;
    for (const segment of segments) {
      const { first, count } = cover(segment);
      const sums = this.#sums(segment.group).subarray(first, first + count);
      for (const sum of sums) if (sum === 0n) blocks += 1;
    }
    return blocks * BLOCK_BYTES;
  }

  /**
   * Writes the checksums first, so that no data is changed if the disk has no room for their page.
   */
  #writeSegment(segment: Segment, data: Uint8Array, fresh: BigUint64Array): void {
    const sums = this.#sums(segment.group);
    const { start, end, first, count } = cover(segment);
    this.#changeCount += 1;
    this.#reads.changed(start, end);
    this.#writeSums(segment.group, first, fresh);
    try {
      writeFullySync(this.#open(), data, dataPosition(segment.offset));
    } catch (cause: unknown) {
      this.#sealAsFound(segment, sums);
      throw cause;
    }
    sums.set(fresh, first);
    this.#disk.damage.changed(this.#object.id, start / BLOCK_BYTES, count);
  }

  /** The checksums of a segment's blocks once `data` is written to it. */
  #freshSums(segment: Segment, data: Uint8Array, hash: bigint | undefined): BigUint64Array {
    const { start, end, count } = cover(segment);
    const head = segment.offset - start;
    const whole = head === 0 && end === segment.offset + segment.lengthBytes;
    if (whole && count === 1 && hash !== undefined) {
      singleSum[0] = hash ^ zeroSum;
      return singleSum;
    }
    const fresh = new BigUint64Array(count);
    if (whole) {
      sumBlocks(data, fresh, 0);
      return fresh;
    }
    const blocks = Buffer.allocUnsafe(end - start);
    this.#readEdge(segment, blocks, start, start);
    if (count > 1) this.#readEdge(segment, blocks, start, end - BLOCK_BYTES);
    blocks.set(data, head);
    sumBlocks(blocks, fresh, 0);
    return fresh;
  }

  /**
   * Reads a block that a write only partly covers. Damage in it must not get a valid new checksum.
   */
  #readEdge(segment: Segment, blocks: Buffer, start: number, edge: number): void {
    const sums = this.#sums(segment.group);
    const block = blocks.subarray(edge - start, edge - start + BLOCK_BYTES);
    const covered =
      edge >= segment.offset && edge + BLOCK_BYTES <= segment.offset + segment.lengthBytes;
    if (covered) return;
    this.#check(block, sums, edge, this.#readDataSync(edge, block));
  }

  #writeSums(group: number, first: number, fresh: BigUint64Array): void {
    const stored = { page: this.#sums(group), position: sumsPosition(group) };
    writeEntries(this.#open(), stored, first, fresh);
  }

  /**
   * After a failed data write, recomputes the checksums from the bytes that were actually written.
   */
  #sealAsFound(segment: Segment, sums: BigUint64Array): void {
    const { start, end, first, count } = cover(segment);
    const blocks = Buffer.allocUnsafe(end - start);
    const found = sums.slice(first, first + count);
    this.#reseal(start, blocks, found, this.#readDataSync(start, blocks));
    this.#writeSums(segment.group, first, found);
    sums.set(found, first);
  }

  /**
   * Writes zeros over the partial blocks at the edges, and punches a hole for the whole blocks
   * between them.
   */
  discard(segment: Segment): void {
    const end = segment.offset + segment.lengthBytes;
    const firstBlock = Math.ceil(segment.offset / BLOCK_BYTES);
    const endBlock =
      end === this.#object.sizeBytes ? Math.ceil(end / BLOCK_BYTES) : Math.floor(end / BLOCK_BYTES);
    this.#zero(segment.group, segment.offset, Math.min(firstBlock * BLOCK_BYTES, end));
    this.#zero(segment.group, Math.max(firstBlock, endBlock) * BLOCK_BYTES, end);
    if (firstBlock >= endBlock) return;
    this.#punch(segment.group, firstBlock % GROUP_BLOCKS, endBlock - firstBlock);
  }

  #punch(group: number, first: number, count: number): void {
    const sums = this.#sums(group);
    const offset = group * GROUP_BYTES + first * BLOCK_BYTES;
    this.#changeCount += 1;
    this.#reads.changed(offset, offset + count * BLOCK_BYTES);
    try {
      if (count === this.#groupBlocks(group)) {
        punchHole(this.#open(), sumsPosition(group), SUMS_BYTES + count * BLOCK_BYTES);
      } else {
        this.#writeSums(group, first, new BigUint64Array(count));
        punchHole(this.#open(), dataPosition(offset), count * BLOCK_BYTES);
      }
    } catch (cause: unknown) {
      this.#sealAsFound({ group, offset, lengthBytes: count * BLOCK_BYTES }, sums);
      if (!(cause instanceof FilesError) || cause.code !== "FILES_UNSUPPORTED") throw cause;
      this.#writeZeros(group, first, count);
    }
    sums.fill(0n, first, first + count);
    this.#disk.damage.changed(this.#object.id, offset / BLOCK_BYTES, count);
  }

  /** Writes zeros where the file system cannot punch holes. Blocks that are zero stay untouched. */
  #writeZeros(group: number, first: number, count: number): void {
    const sums = this.#sums(group);
    for (let index = first; index < first + count; index++) {
      if (sums[index] === 0n) continue;
      const offset = group * GROUP_BYTES + index * BLOCK_BYTES;
      const segment = { group, offset, lengthBytes: BLOCK_BYTES };
      this.#writeSegment(segment, zeroBlock, new BigUint64Array(1));
    }
  }

  /** Zeroes a range within one block. */
  #zero(group: number, start: number, end: number): void {
    if (end <= start) return;
    this.write(
      [{ group, offset: start, lengthBytes: end - start }],
      zeroBlock.subarray(0, end - start),
    );
  }

  /**
   * After a crash, recomputes the checksums of a group from its data, except for damaged blocks.
   * Returns how many have changed. No other code may use the object yet.
   */
  async seal(group: number): Promise<number> {
    const count = this.#groupBlocks(group);
    if (count <= 0) return 0; // The group belonged to a former, larger object with this id.
    const data = Buffer.allocUnsafe(count * BLOCK_BYTES);
    const page = (await this.#readSums(group)) ?? (await this.#substituteSums(group));
    const unreadable = await this.#readData(group * GROUP_BYTES, data);
    const sealed = this.#reseal(group * GROUP_BYTES, data, page, unreadable);
    // Count a change even if all match: the crashed process's writes may be only in the page cache.
    this.#changeCount += 1;
    if (sealed === 0) return 0;
    writeFullySync(this.#open(), new Uint8Array(page.buffer), sumsPosition(group));
    this.#disk.sums.delete(this.#key(group));
    return sealed;
  }

  /** See {@link reseal}. Lists the damage from `offset` on, and counts the sealed blocks. */
  #reseal(
    offset: number,
    blocks: Buffer,
    sums: BigUint64Array,
    unreadable: readonly number[],
  ): number {
    const [{ damage }, { id }, first] = [this.#disk, this.#object, offset / BLOCK_BYTES];
    const isDamaged = (index: number): boolean =>
      unreadable.includes(index) || damage.has(id, first + index);
    const { sealed, damaged } = reseal(blocks, sums, isDamaged);
    damage.add(
      id,
      damaged.map((index) => first + index),
    );
    return sealed.length;
  }

  #open(): number {
    if (this.#fd !== undefined) return this.#fd;
    try {
      this.#fd = openSync(this.#object.path, constants.O_RDWR);
    } catch (cause: unknown) {
      throw toFilesError(`open object ${this.#object.id}`, cause);
    }
    this.#onOpen();
    return this.#fd;
  }

  #key(group: number): GroupKey {
    return groupKey(this.#object.handle, group);
  }

  #sums(group: number): BigUint64Array {
    const sums = this.#disk.sums.get(this.#key(group));
    assert(sums !== undefined, "checksums are loaded before a change");
    return sums;
  }

  /** Throws OST_CHECKSUM if one of the blocks from `offset` on is damaged. */
  #check(
    blocks: Buffer,
    sums: BigUint64Array,
    offset: number,
    unreadable?: readonly number[],
  ): void {
    const first = (offset % GROUP_BYTES) / BLOCK_BYTES;
    const wrong = mismatches(blocks, sums, first);
    if (wrong.length === 0 && !unreadable?.length) return;
    const indexes = new Set([...(unreadable ?? []), ...wrong.map((index) => index - first)]);
    const problem = unreadable?.length ? "cannot be read" : "does not match its checksum";
    throw this.#report(offset, [...indexes], problem);
  }

  /** Records damage in the blocks from `offset` on, by their indexes. */
  #report(offset: number, indexes: readonly number[], problem: string): OstError {
    const { id } = this.#object;
    this.#disk.damage.add(
      id,
      indexes.map((index) => offset / BLOCK_BYTES + index),
    );
    const at = offset + (indexes[0] ?? 0) * BLOCK_BYTES;
    const error = new OstError("OST_CHECKSUM", `object ${id}: block at ${String(at)} ${problem}`);
    this.#disk.damaged(error);
    return error;
  }

  #groupBlocks(group: number): number {
    const bytes = Math.min(GROUP_BYTES, this.#object.sizeBytes - group * GROUP_BYTES);
    return Math.ceil(bytes / BLOCK_BYTES);
  }
}

function isWholeBlocks({ offset, lengthBytes }: Segment): boolean {
  return offset % BLOCK_BYTES === 0 && lengthBytes % BLOCK_BYTES === 0;
}

/** Returns the offsets of the blocks that the segments cover only partly. */
function edgesOf(segments: readonly Segment[]): readonly number[] {
  const starts = new Set<number>();
  for (const segment of segments) {
    const { start, end } = cover(segment);
    if (start !== segment.offset) starts.add(start);
    if (end !== segment.offset + segment.lengthBytes) starts.add(end - BLOCK_BYTES);
  }
  return [...starts];
}

const scratch = Buffer.allocUnsafe(BLOCK_BYTES);
/** Holds the checksum of a write of one block, which ends within its turn. */
const singleSum = new BigUint64Array(1);
const zeroSum = xxh3(zeroBlock);
