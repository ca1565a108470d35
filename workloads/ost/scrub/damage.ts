import { OST_DAMAGED_RANGES_MAX, type OstDamage } from "#api/workload/rawstor/ost.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";

import { BLOCK_BYTES } from "../disk/layout.ts";

/**
 * The limit on recorded damage is 256 MiB. A disk with more damage should be replaced; later scrubs
 * find the rest.
 */
export const DAMAGED_BLOCKS_MAX = 65_536;

/** Consecutive blocks of an object. */
export interface BlockRange {
  readonly id: ObjectId;
  readonly first: number;
  readonly count: number;
}

/** The damage of one object. */
export interface DamagedObject {
  readonly id: ObjectId;
  /** The time since which the damage is known, in RFC 3339 format. */
  readonly since: string;
  readonly blocks: readonly number[];
}

/**
 * The blocks of a disk that are known to be damaged. Reads and the scrub add them; a write or a
 * discard of the block removes it.
 */
export class Damage {
  readonly #objects = new Map<ObjectId, { readonly since: string; readonly blocks: Set<number> }>();
  #count = 0;
  /** The range that `verify` is reading, and its blocks that were changed meanwhile. */
  #reading: { readonly range: BlockRange; readonly changed: Set<number> } | undefined;

  /** The number of damaged blocks in all objects. */
  get count(): number {
    return this.#count;
  }

  /** The damaged objects, oldest first. A layer has an entry under its own id. */
  get summary(): readonly OstDamage[] {
    return [...this.#objects].map(([id, { since, blocks }]) => ({
      id,
      since,
      blocks: blocks.size,
    }));
  }

  /**
   * Works like `summary`, but the damage of a layer counts for the object that `objects` names for
   * it.
   */
  summaryByObject(objects: ReadonlyMap<string, ObjectId>): readonly OstDamage[] {
    const merged = new Map<string, OstDamage>();
    for (const one of this.summary) {
      const id = objects.get(one.id) ?? one.id;
      const { since, blocks } = merged.get(id) ?? { since: one.since, blocks: 0 };
      merged.set(id, { id, since, blocks: blocks + one.blocks });
    }
    return [...merged.values()].map((one) => {
      const ranges = this.#rangesOf(one.id as ObjectId);
      return ranges.length === 0 ? one : { ...one, ranges };
    });
  }

  #rangesOf(id: ObjectId): NonNullable<OstDamage["ranges"]> {
    const ranges: { offset: number; lengthBytes: number }[] = [];
    for (const block of this.blocksOf(id, 0)) {
      const [offset, last] = [block * BLOCK_BYTES, ranges.at(-1)];
      if (last !== undefined && last.offset + last.lengthBytes === offset) {
        last.lengthBytes += BLOCK_BYTES;
      } else if (ranges.length < OST_DAMAGED_RANGES_MAX) {
        ranges.push({ offset, lengthBytes: BLOCK_BYTES });
      }
    }
    return ranges;
  }

  /** How many blocks of an object or layer are damaged. */
  countOf(id: ObjectId): number {
    return this.#objects.get(id)?.blocks.size ?? 0;
  }

  /** Whether this block of an object or layer is known to be damaged. */
  has(id: ObjectId, block: number): boolean {
    return this.#objects.get(id)?.blocks.has(block) ?? false;
  }

  /** All damaged objects, for the record on the disk. */
  get all(): readonly DamagedObject[] {
    return [...this.#objects].map(([id, { since, blocks }]) => ({
      id,
      since,
      blocks: [...blocks],
    }));
  }

  /** The object's damaged blocks from `first` on, ascending. */
  blocksOf(id: ObjectId, first: number): readonly number[] {
    const blocks = [...(this.#objects.get(id)?.blocks ?? [])];
    return blocks.filter((block) => block >= first).sort((a, b) => a - b);
  }

  /** Records damaged blocks, and returns those that were not known yet. */
  add(id: ObjectId, blocks: readonly number[], since?: string): readonly number[] {
    const known = this.#objects.get(id);
    const room = DAMAGED_BLOCKS_MAX - this.#count;
    const fresh = blocks.filter((block) => known?.blocks.has(block) !== true).slice(0, room);
    if (fresh.length === 0) return fresh;
    const entry = known ?? { since: since ?? new Date().toISOString(), blocks: new Set<number>() };
    for (const block of fresh) entry.blocks.add(block);
    this.#objects.set(id, entry);
    this.#count += fresh.length;
    return fresh;
  }

  /** Notes that these blocks are being written or discarded. */
  changed(id: ObjectId, first: number, count: number): void {
    const reading = this.#reading?.range.id === id ? this.#reading : undefined;
    if (reading === undefined && this.#count === 0) return;
    for (let block = first; block < first + count; block++) {
      if (reading !== undefined && isIn(reading.range, block)) reading.changed.add(block);
      this.#remove(id, block);
    }
  }

  /** Forgets the damage of an object that no longer exists. */
  forget(id: ObjectId): void {
    const range = this.#reading?.range;
    if (range?.id === id) this.changed(id, range.first, range.count);
    this.#count -= this.#objects.get(id)?.blocks.size ?? 0;
    this.#objects.delete(id);
  }

  /**
   * Records the result of `find` as the damage of the range, and returns the newly damaged blocks.
   * A block that is changed during the read may have been seen half written, so it is left out.
   * Only one call may run at a time.
   */
  async verify(
    range: BlockRange,
    find: () => Promise<readonly number[]>,
  ): Promise<readonly number[]> {
    const changed = new Set<number>();
    this.#reading = { range, changed };
    try {
      const found = new Set(await find());
      for (let block = range.first; isIn(range, block); block++) {
        if (changed.has(block)) found.delete(block);
        else if (!found.has(block)) this.#remove(range.id, block);
      }
      return this.add(range.id, [...found]);
    } finally {
      this.#reading = undefined;
    }
  }

  #remove(id: ObjectId, block: number): void {
    const blocks = this.#objects.get(id)?.blocks;
    if (blocks?.delete(block) !== true) return;
    this.#count -= 1;
    if (blocks.size === 0) this.#objects.delete(id);
  }
}

function isIn({ first, count }: BlockRange, block: number): boolean {
  return block >= first && block < first + count;
}
