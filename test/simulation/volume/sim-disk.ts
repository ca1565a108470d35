// A target's state on disk and in memory: blocks of 4 KiB, marks, epoch and map. A power loss drops
// or tears some of the unflushed writes.
import type { DataRegions, VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";
import {
  CHECKSUM_BLOCK_BYTES,
  REGION_BYTES,
  standsFor,
  UNKNOWN_CHECKSUM,
} from "#workloads/core/rawstor/ost/index.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { SimChain, type Grain } from "./sim-chain.ts";
import { SimMarks } from "./sim-marks.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;
const SECTOR = 512;
const ZEROS = new Uint8Array(BLOCK);
const ZERO_SUM = xxh3(ZEROS);

/** The checksum that a target reports for a block. */
export function checksumOf({ data, isDamaged, checksum }: Grain): bigint {
  const sum = checksum ?? (data === undefined ? ZERO_SUM : xxh3(data));
  return isDamaged && sum === ZERO_SUM ? UNKNOWN_CHECKSUM : sum;
}

/** A known-bad block. */
export function knownBad(checksum: bigint): Grain {
  return { data: ZEROS, isDamaged: true, checksum };
}

/** The checksums of a range in which all but these blocks are zeros. */
export function checksumsOf(
  blocks: Iterable<readonly [number, Grain]>,
  offset: number,
  lengthBytes: number,
): BigUint64Array {
  const first = offset / BLOCK;
  const sums = new BigUint64Array(Math.ceil(lengthBytes / BLOCK)).fill(ZERO_SUM);
  for (const [block, grain] of blocks) {
    const index = block - first;
    if (index >= 0 && index < sums.length) sums[index] = checksumOf(grain);
  }
  return sums;
}

/** The regions of these blocks from `first` on, two at a time. */
export function regionsOf(
  blocks: readonly number[],
  first: number,
  sizeBytes: number,
): DataRegions {
  const all = new Set(blocks.map((block) => Math.floor((block * BLOCK) / REGION_BYTES)));
  const regions = [...all].filter((region) => region >= first).sort((a, b) => a - b);
  const end = Math.min(regions[2] ?? Infinity, Math.ceil(sizeBytes / REGION_BYTES));
  return { regions: regions.filter((region) => region < end), end };
}

/** The disk of one target. */
export class SimDisk {
  sizeBytes: number | undefined;
  epoch = -1;
  map: VolumeMapDocument = {};
  failedSyncs = 0;
  marks = new SimMarks();
  readonly damaged = new Set<number>();
  /** Counts the events that can make a readable block unreadable. */
  faultCount = 0;
  readonly chain: SimChain = new SimChain(this);
  /** The blocks as the program sees them. A missing block reads as zeros. */
  readonly #blocks = new Map<number, Uint8Array>();
  /** Blocks before changes that are not durable. */
  readonly #durable = new Map<number, Uint8Array | undefined>();
  /** The checksums of damaged blocks whose bytes mean nothing; see {@link Grain}. */
  readonly #checksums = new Map<number, bigint>();
  /** The entries of `#checksums` before the changes in `#durable`. */
  readonly #durableChecksums = new Map<number, bigint | undefined>();

  /** Whether the disk has no object of the volume. */
  get isEmpty(): boolean {
    return this.sizeBytes === undefined;
  }

  get unflushedBytes(): number {
    return this.#durable.size * BLOCK;
  }

  get blocks(): readonly number[] {
    return [...this.#blocks.keys()];
  }

  grain(block: number): Grain {
    const checksum = this.#checksums.get(block);
    return { data: this.#blocks.get(block), isDamaged: this.damaged.has(block), checksum };
  }

  /** A block that is not a hole becomes unreadable, and may get another checksum. */
  breakBlock(block: number, checksum?: bigint): void {
    if (!this.#blocks.has(block)) return;
    this.faultCount += 1;
    this.damaged.add(block);
    if (checksum !== undefined) this.#checksums.set(block, checksum);
  }

  markDamaged(block: number, checksum: bigint): void {
    if (!standsFor(checksumOf(this.grain(block)), checksum)) this.#set(block, ZEROS, checksum);
  }

  write(offset: number, data: Uint8Array): void {
    for (let at = 0; at < data.byteLength; at += BLOCK) {
      this.#set((offset + at) / BLOCK, data.slice(at, at + BLOCK));
    }
  }

  discard(offset: number, lengthBytes: number): void {
    for (let at = offset; at < offset + lengthBytes; at += BLOCK) this.#set(at / BLOCK, undefined);
  }

  read(offset: number, lengthBytes: number): Uint8Array | "damaged" {
    const data = new Uint8Array(lengthBytes);
    for (let at = 0; at < lengthBytes; at += BLOCK) {
      const block = Math.floor((offset + at) / BLOCK);
      if (this.damaged.has(block)) return "damaged";
      const found = this.#blocks.get(block);
      if (found !== undefined) data.set(found.subarray(0, Math.min(BLOCK, lengthBytes - at)), at);
    }
    return data;
  }

  checksums(offset: number, lengthBytes: number): BigUint64Array {
    const grains = this.blocks.map((block) => [block, this.grain(block)] as const);
    return checksumsOf(grains, offset, lengthBytes);
  }

  isUnflushed(block: number): boolean {
    return this.#durable.has(block);
  }

  /** Takes an image of a replica without snapshots. Returns the function that restores it. */
  takeImage(): () => void {
    const { sizeBytes } = this;
    const grains = this.blocks.map((block) => ({ block, ...this.grain(block) }));
    const marks = this.marks.clone();
    return () => {
      const { epoch, map } = this;
      this.wipe();
      Object.assign(this, { sizeBytes, epoch, map, marks });
      for (const { block, data = ZEROS, isDamaged, checksum } of grains) {
        this.#blocks.set(block, data);
        if (isDamaged) this.breakBlock(block, checksum);
      }
    };
  }

  flush(): void {
    this.marks.settle();
    this.#durable.clear();
  }

  /** Simulates a power loss, in which each unflushed write is kept, lost or partly kept. */
  losePower(dice: Dice): void {
    const unmarked = this.marks.losePower(dice);
    for (const [block, before] of this.#durable) {
      const after = this.#blocks.get(block) ?? ZEROS;
      const torn = (before ?? ZEROS).slice();
      const isLost = unmarked.includes(Math.floor((block * BLOCK) / REGION_BYTES));
      const sectors = isLost
        ? 0
        : dice.pick([0, 0, dice.int(1, BLOCK / SECTOR - 1), BLOCK / SECTOR]);
      torn.set(after.subarray(0, sectors * SECTOR));
      this.#blocks.set(block, torn);
      if (sectors < BLOCK / SECTOR) this.#restoreKnownBad(block, sectors === 0);
    }
    this.#durable.clear();
  }

  /** Discards all unflushed writes. */
  wipeUnflushed(): void {
    for (const [block, before] of this.#durable) {
      this.#blocks.set(block, before ?? ZEROS);
      this.#restoreKnownBad(block, true);
    }
    this.#durable.clear();
  }

  /** Damages a block, unless none of the `others` has the same bytes there. */
  rot(dice: Dice, others: readonly SimDisk[]): boolean {
    const { blocks } = this;
    if (blocks.length === 0) return false;
    const block = dice.pick(blocks);
    const sumOf = (disk: SimDisk): bigint | undefined => disk.checksums(block * BLOCK, BLOCK)[0];
    const isSpare = others.some((one) => !one.damaged.has(block) && sumOf(one) === sumOf(this));
    if (isSpare) this.breakBlock(block);
    return isSpare;
  }

  wipe(): void {
    this.sizeBytes = undefined;
    this.epoch = -1;
    this.map = {};
    this.marks = new SimMarks();
    this.chain.layers.length = 0;
    this.damaged.clear();
    this.faultCount += 1;
    this.#checksums.clear();
    this.#blocks.clear();
    this.#durable.clear();
  }

  mark(offset: number, lengthBytes: number, mayDefer = false): void {
    const last = Math.floor((offset + lengthBytes - 1) / REGION_BYTES);
    for (let region = Math.floor(offset / REGION_BYTES); region <= last; region += 1) {
      this.marks.mark(region, mayDefer && this.chain.layers.length === 0);
    }
  }

  /** A torn block is known-bad if its old or its new content is. */
  #restoreKnownBad(block: number, isUndone: boolean): void {
    const before = this.#durableChecksums.get(block);
    if (before !== undefined) this.breakBlock(block, before);
    else if (isUndone && this.#checksums.delete(block)) this.damaged.delete(block);
  }

  #set(block: number, data: Uint8Array | undefined, checksum?: bigint): void {
    this.chain.changeLive(block, () => {
      if (!this.#durable.has(block)) {
        this.#durable.set(block, this.#blocks.get(block));
        this.#durableChecksums.set(block, this.#checksums.get(block));
      }
      this.damaged.delete(block);
      this.#checksums.delete(block);
      if (data === undefined) this.#blocks.delete(block);
      else this.#blocks.set(block, data);
      if (checksum !== undefined) this.breakBlock(block, checksum);
    });
  }
}
