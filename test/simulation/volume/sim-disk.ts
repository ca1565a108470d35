// What a target has on its disk and in its memory: blocks of 4 KiB, marks, epoch and map. A loss of
// power takes what was not flushed, in part and torn.
import type { DataRegions, VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";
import { CHECKSUM_BLOCK_BYTES, REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { Grain } from "./sim-chain.ts";
import { SimChain } from "./sim-chain.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;
const SECTOR = 512;
const ZEROS = new Uint8Array(BLOCK);
const ZERO_SUM = xxh3(ZEROS);

/** The checksums of a range in which all but these blocks are zeros. */
export function checksumsOf(
  blocks: Iterable<readonly [number, Uint8Array | undefined]>,
  offset: number,
  lengthBytes: number,
): BigUint64Array {
  const first = offset / BLOCK;
  const sums = new BigUint64Array(Math.ceil(lengthBytes / BLOCK)).fill(ZERO_SUM);
  for (const [block, data] of blocks) {
    const index = block - first;
    if (data !== undefined && index >= 0 && index < sums.length) sums[index] = xxh3(data);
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
  readonly marks = new Set<number>();
  readonly damaged = new Set<number>();
  readonly chain: SimChain = new SimChain(this);
  /** As the program sees them; a block that is not there is zeros. */
  readonly #blocks = new Map<number, Uint8Array>();
  /** Blocks before changes that are not durable. */
  readonly #durable = new Map<number, Uint8Array | undefined>();

  /** Whether it has no object of the volume. */
  get isEmpty(): boolean {
    return this.sizeBytes === undefined;
  }

  get blocks(): readonly number[] {
    return [...this.#blocks.keys()];
  }

  grain(block: number): Grain {
    return { data: this.#blocks.get(block), isDamaged: this.damaged.has(block) };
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
    return checksumsOf(this.#blocks, offset, lengthBytes);
  }

  flush(): void {
    this.#durable.clear();
  }

  /** What was not flushed is there, or not, or in part. */
  losePower(dice: Dice): void {
    for (const [block, before] of this.#durable) {
      const after = this.#blocks.get(block) ?? ZEROS;
      const torn = (before ?? ZEROS).slice();
      const sectors = dice.pick([0, 0, dice.int(1, BLOCK / SECTOR - 1), BLOCK / SECTOR]);
      torn.set(after.subarray(0, sectors * SECTOR));
      this.#blocks.set(block, torn);
    }
    this.#durable.clear();
  }

  /** Nothing of what was not flushed reaches the disk. */
  wipeUnflushed(): void {
    for (const [block, before] of this.#durable) this.#blocks.set(block, before ?? ZEROS);
    this.#durable.clear();
  }

  /** Damages a block, unless none of the `others` has the same bytes there. */
  rot(dice: Dice, others: readonly SimDisk[]): boolean {
    const { blocks } = this;
    if (blocks.length === 0) return false;
    const block = dice.pick(blocks);
    const sumOf = (disk: SimDisk): bigint | undefined => disk.checksums(block * BLOCK, BLOCK)[0];
    const isSpare = others.some((one) => !one.damaged.has(block) && sumOf(one) === sumOf(this));
    if (isSpare) this.damaged.add(block);
    return isSpare;
  }

  wipe(): void {
    this.sizeBytes = undefined;
    this.epoch = -1;
    this.map = {};
    this.marks.clear();
    this.chain.layers.length = 0;
    this.damaged.clear();
    this.#blocks.clear();
    this.#durable.clear();
  }

  mark(offset: number, lengthBytes: number): void {
    const last = Math.floor((offset + lengthBytes - 1) / REGION_BYTES);
    for (let region = Math.floor(offset / REGION_BYTES); region <= last; region += 1) {
      this.marks.add(region);
    }
  }

  #set(block: number, data: Uint8Array | undefined): void {
    this.chain.changeLive(block, () => {
      if (!this.#durable.has(block)) this.#durable.set(block, this.#blocks.get(block));
      this.damaged.delete(block);
      if (data === undefined) this.#blocks.delete(block);
      else this.#blocks.set(block, data);
    });
  }
}
