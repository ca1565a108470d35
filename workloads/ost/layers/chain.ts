// The content of the layers of one object: it resolves reads through the chain, and keeps the rule
// that a member's block is durable in the next older layer before the member changes it.
//
// All work runs under the lock of its span. The live object takes no lock for a write: it asks
// `prepare` in the turn in which it writes. That is enough, because a block that a layer reads from
// the live object cannot be written before it is copied, and copying needs the lock.
import { assert } from "#api/base/index.ts";
import type { DataRegions } from "#workloads/core/rawstor/ost/index.ts";
import {
  keepersOf,
  membersBetween,
  standsFor,
  UNKNOWN_CHECKSUM,
} from "#workloads/core/rawstor/ost/index.ts";
import { xxh3Blocks } from "#workloads/platform/hash/blocks.ts";

import type { DiskContext } from "../store/context.ts";
import { listRegions } from "../disk/data-regions.ts";
import { OstError } from "../errors.ts";
import { checksumOfDamaged, fillerOf } from "../disk/known-bad.ts";
import type { Segment } from "../disk/layout.ts";
import { BLOCK_BYTES, GROUP_BLOCKS, groupCount, ZERO_BLOCK_HASH } from "../disk/layout.ts";
import type { ChangeGuard, StoredObject } from "../store/object.ts";
import type { Journal } from "./journal.ts";
import type { Blocks, Layer } from "./layer.ts";
import { SpanLocks } from "./span-locks.ts";
import { bytesOf, groupOf, hashesOf, runsOf, spansOf, type Span } from "./spans.ts";

/** A sequential writer's next blocks are copied with the first, so that they share its sync. */
const COPY_AHEAD_BLOCKS = 64;
/**
 * The maximum number of spans whose index pages one request reads concurrently. Older clients ask
 * for 512 at once.
 */
const INDEX_READS_MAX = 16;

/** The disk's services that a chain needs. */
export interface ChainContext {
  readonly disk: DiskContext;
  /** Throws OST_FAILED if the disk is suspect, since the journal may then not be applied. */
  readonly journal: () => Journal;
  /** Runs work that needs the memory for a large span; only a few run at a time. */
  readonly whenRoom: (work: () => Promise<void>) => Promise<void>;
}

/** A run of blocks and the layer that holds it; undefined stands for the live object. */
interface Source {
  readonly holder: Layer | undefined;
  readonly span: Span;
}

/**
 * Blocks as a member of the chain reads them, with a list of those that do not match their
 * checksums.
 */
interface Gathered extends Blocks {
  readonly sources: readonly Source[];
  readonly damaged: ReadonlySet<number>;
}

/** The layers of one object. The caller must check bounds and alignment. */
export class Chain implements ChangeGuard {
  readonly live: StoredObject;
  readonly locks = new SpanLocks();
  /**
   * The layers, oldest first. The list and the states of its layers change only under the exclusive
   * lock.
   */
  layers: readonly Layer[] = [];
  readonly #context: ChainContext;
  /** The block after the last change of the live object. */
  #nextBlock = -1;

  constructor(live: StoredObject, context: ChainContext) {
    this.live = live;
    this.#context = context;
  }

  /**
   * Returns a promise to wait for, or undefined if the live object may change these segments now.
   */
  prepare(segments: readonly Segment[]): Promise<void> | undefined {
    if (this.locks.exclusiveEnded !== undefined) return this.locks.exclusiveEnded;
    const keepers = keepersOf(this.layers, this.layers.length);
    if (keepers.length === 0) return undefined;
    const spans = segments.flatMap(({ offset, lengthBytes }) => spansOf(offset, lengthBytes));
    const isSequential = spans[0]?.first === this.#nextBlock;
    const last = spans.at(-1);
    if (last !== undefined) this.#nextBlock = last.first + last.count;
    const copies = spans
      .filter((span) => !isKeptNow(keepers, span))
      .map((span) => this.#preserveLive(span, isSequential ? withBlocksAhead(span) : span));
    return copies.length === 0 ? undefined : Promise.all(copies).then(() => undefined);
  }

  /** Blocks of a layer's content, in a buffer of the disk's pool. Throws OST_CHECKSUM. */
  async read(layer: Layer, first: number, count: number): Promise<Uint8Array> {
    const into = this.#context.disk.buffers.take(count * BLOCK_BYTES);
    await this.#eachSpan(layer, first, into.byteLength, async (span, index) => {
      const [block] = (await this.#gather(index, span, bytesOf(into, first, span))).damaged;
      if (block === undefined) return;
      const where = `${this.#describe(layer)}: block at ${String(block * BLOCK_BYTES)}`;
      const error = new OstError("OST_CHECKSUM", `${where} does not match its checksum`);
      this.#context.disk.damaged(error);
      throw error;
    });
    return into;
  }

  /**
   * The stored checksums of a layer's content. A filling layer alters those of blocks that are
   * known to be damaged, so that the rebuild copies them.
   */
  async checksums(layer: Layer, first: number, lengthBytes: number): Promise<BigUint64Array> {
    const hashes = new BigUint64Array(lengthBytes / BLOCK_BYTES);
    await this.#eachSpanAtOnce(layer, first, lengthBytes, async (span, index) => {
      for (const source of await this.#resolve(index, span)) {
        const stored = await this.#hashesOf(source);
        const shown = layer.state === "filling" ? this.#spoilDamaged(source, stored) : stored;
        hashes.set(shown, source.span.first - first);
      }
    });
    return hashes;
  }

  /** A bitmap of the blocks from `first` on in which a layer may differ from the layer `base`. */
  async held(layer: Layer, first: number, lengthBytes: number, base?: string): Promise<Uint8Array> {
    const bits = new Uint8Array(Math.ceil(lengthBytes / BLOCK_BYTES / 8));
    await this.#eachSpanAtOnce(layer, first, lengthBytes, async (span, index) => {
      for (const member of membersBetween(this.layers, index, base)) {
        for (const run of (await member.split(span)).held)
          setBits(bits, run.first - first, run.count);
      }
    });
    return bits;
  }

  /** The next groups from `first` on in which a layer may differ from the layer `base`. */
  heldRegions(layer: Layer, first: number, base?: string): DataRegions {
    this.#context.disk.assertWritable();
    const members = membersBetween(this.layers, this.#indexOf(layer), base);
    const isHeld = (group: number): boolean => members.some((one) => one.hasGroup(group));
    return listRegions(first, groupCount(layer.sizeBytes), isHeld);
  }

  /** Durably sets the content of a filling layer. */
  async fill(layer: Layer, first: number, payload: Uint8Array): Promise<void> {
    await this.#eachSpan(layer, first, payload.byteLength, async (span, index) => {
      this.#assertState(layer, "filling");
      await this.#preserve(index, span);
      const blocks = hashed(span, bytesOf(payload, first, span));
      this.#admit(blocks);
      await layer.put(blocks, this.#context.journal());
    });
  }

  /** Durably makes blocks of a filling layer known-bad, except those that have these checksums. */
  async markDamaged(layer: Layer, first: number, checksums: BigUint64Array): Promise<void> {
    const wanted = checksums.map(checksumOfDamaged);
    await this.#eachSpan(layer, first, wanted.length * BLOCK_BYTES, async (span, index) => {
      this.#assertState(layer, "filling");
      for (const source of await this.#resolve(index, span)) {
        const stored = await this.#hashesOf(source);
        const differs = (block: number): boolean => {
          const hash = wanted[block - first] ?? UNKNOWN_CHECKSUM;
          // Two unknown blocks may differ, and a repair of a newer layer must not show in this one.
          if (hash === UNKNOWN_CHECKSUM && source.holder !== layer) return true;
          return !standsFor(stored[block - source.span.first] ?? UNKNOWN_CHECKSUM, hash);
        };
        for (const run of runsOf(source.span, differs)) {
          await this.#putKnownBad(layer, run, hashesOf(wanted, first, run));
        }
      }
    });
  }

  async #putKnownBad(layer: Layer, span: Span, hashes: BigUint64Array): Promise<void> {
    const blocks = { span, hashes, data: fillerOf(span.count) };
    await this.#preserve(this.#indexOf(layer), span);
    this.#admit(blocks);
    await layer.put(blocks, this.#context.journal());
    const numbers = Array.from(hashes, (_, at) => span.first + at);
    this.#context.disk.damage.add(layer.id, numbers);
  }

  /** Durably stores those blocks of `payload` that a complete layer reads as damaged. */
  async repair(layer: Layer, first: number, payload: Uint8Array): Promise<void> {
    await this.#eachSpan(layer, first, payload.byteLength, async (span, index) => {
      this.#assertState(layer, "complete");
      const scratch = new Uint8Array(span.count * BLOCK_BYTES);
      const { sources, damaged } = await this.#gather(index, span, scratch);
      for (const { holder, span: held } of sources) {
        // The live object and a layer that is being deleted are not changed. The repair goes into
        // the newest other layer that reads the block from them, which also repairs all older
        // layers.
        const above = holder === undefined ? this.layers.length : this.layers.indexOf(holder) + 1;
        const taker = keepersOf(this.layers, above).at(-1) ?? layer;
        for (const run of runsOf(held, (block) => damaged.has(block))) {
          await taker.put(hashed(run, bytesOf(payload, first, run)), this.#context.journal());
        }
      }
      // The scrub finds bad sectors under blocks that the page cache still has. Writing those
      // blocks heals the sectors.
      const isOnlyCached = (block: number): boolean =>
        !damaged.has(block) && this.#context.disk.damage.has(layer.id, block);
      for (const run of runsOf(span, isOnlyCached)) {
        await layer.put(hashed(run, bytesOf(scratch, span.first, run)), this.#context.journal());
      }
    });
  }

  /**
   * Moves a group from a layer that is being deleted to the next older layer, and drops it from the
   * former. Resolves with the number of blocks that the group held.
   */
  handOver(layer: Layer, group: number): Promise<number> {
    const span = layer.spanOfGroup(group);
    return this.locks.run(span, async () => {
      const index = this.#indexOf(layer);
      const { held } = await layer.split(span);
      await allOf(held.map((run) => this.#preserve(index, run)));
      layer.drop(group);
      return held.reduce((sum, { count }) => sum + count, 0);
    });
  }

  /** Throws OST_RELEASED if the layer is gone or is being deleted. */
  assertOpen(layer: Layer): void {
    if (layer.state !== "deleting" && this.layers.includes(layer)) return;
    throw new OstError("OST_RELEASED", `${this.#describe(layer)} is deleted`);
  }

  /** Copies `widened` of the live object, unless a write that came first has copied `span`. */
  #preserveLive(span: Span, widened: Span): Promise<void> {
    return this.locks.run(widened, async () => {
      const index = this.layers.length;
      const keepers = keepersOf(this.layers, index);
      if (keepers.length > 0 && !isKeptNow(keepers, span)) await this.#preserve(index, widened);
    });
  }

  /**
   * Preserves the span in older layers, so that the member at `index` may change it without
   * changing any other member.
   */
  async #preserve(index: number, span: Span): Promise<void> {
    const keepers = keepersOf(this.layers, index);
    const keeper = keepers.at(-1);
    if (keeper === undefined) return;
    let missing: readonly Span[] = [keeper.clip(span)].filter(({ count }) => count > 0);
    for (const layer of keepers) {
      missing = (await splitAll(layer, missing)).absent;
      await layer.settle(groupOf(span));
    }
    const copyAll = (): Promise<void> =>
      allOf(missing.map((run) => this.#copy(index, run, keeper)));
    await (span.count > COPY_AHEAD_BLOCKS ? this.#context.whenRoom(copyAll) : copyAll());
  }

  /** A damaged block is copied with its stored checksum, so that it stays damaged. */
  async #copy(index: number, span: Span, keeper: Layer): Promise<void> {
    const { disk, journal } = this.#context;
    const buffer = disk.buffers.take(span.count * BLOCK_BYTES);
    const blocks = await this.#gather(index, span, buffer);
    for (const block of blocks.damaged) {
      const at = block - span.first;
      blocks.hashes[at] = checksumOfDamaged(blocks.hashes[at] ?? ZERO_BLOCK_HASH);
    }
    // A deletion frees as much as it copies, and must go on when the disk is full.
    if (this.layers[index]?.state !== "deleting") this.#admit(blocks);
    await keeper.put(blocks, journal());
    disk.damage.add(keeper.id, [...blocks.damaged]);
    disk.buffers.give(buffer);
  }

  /** Throws FILES_NO_SPACE if an overcommitted disk lacks room for the blocks and an index page. */
  #admit({ hashes }: Blocks): void {
    const { disk } = this.#context;
    if (disk.guard === undefined) return;
    const count = hashes.filter((hash) => hash !== ZERO_BLOCK_HASH).length;
    disk.guard.take((count + 1) * BLOCK_BYTES, disk.nowMs());
  }

  /** Reads a span as the member at `index` shows it, and lists the damage that it meets. */
  async #gather(index: number, span: Span, data: Uint8Array): Promise<Gathered> {
    const hashes = new BigUint64Array(span.count);
    const damaged = new Set<number>();
    const sources = await this.#resolve(index, span);
    for (const source of sources) {
      const { holder, span: run } = source;
      hashes.set(await this.#hashesOf(source), run.first - span.first);
      const part = {
        span: run,
        data: bytesOf(data, span.first, run),
        hashes: hashesOf(hashes, span.first, run),
      };
      if (holder === undefined) await this.live.readStored(run.first * BLOCK_BYTES, part.data);
      else await holder.readStored(part);
      const wrong = wrongBlocksOf(part);
      if (wrong.length > 0) this.#context.disk.damage.add((holder ?? this.live).id, wrong);
      for (const block of wrong) damaged.add(block);
    }
    return { span, data, hashes, sources, damaged };
  }

  /** Where the member at `index` reads the blocks of a span from. */
  async #resolve(index: number, span: Span): Promise<readonly Source[]> {
    const sources: Source[] = [];
    let rest: readonly Span[] = [span];
    for (const holder of this.layers.slice(index)) {
      if (rest.length === 0 || !holder.hasGroup(groupOf(span))) continue;
      const { held, absent } = await splitAll(holder, rest);
      sources.push(...held.map((run) => ({ holder, span: run })));
      rest = absent;
    }
    return [...sources, ...rest.map((run) => ({ holder: undefined, span: run }))];
  }

  #spoilDamaged({ holder, span }: Source, hashes: BigUint64Array): BigUint64Array {
    const [{ damage }, { id }] = [this.#context.disk, holder ?? this.live];
    if (damage.countOf(id) === 0 && !hashes.includes(UNKNOWN_CHECKSUM)) return hashes;
    return hashes.map((hash, at) =>
      hash === UNKNOWN_CHECKSUM || damage.has(id, span.first + at) ? hash ^ 1n : hash,
    );
  }

  #hashesOf({ holder, span }: Source): Promise<BigUint64Array> {
    if (holder !== undefined) return holder.hashes(span);
    return this.live.checksums(span.first * BLOCK_BYTES, span.count * BLOCK_BYTES);
  }

  /** Runs `work` for each span of a range in turn, under its lock, with the layer's index. */
  async #eachSpan(
    layer: Layer,
    first: number,
    lengthBytes: number,
    work: (span: Span, index: number) => Promise<void>,
  ): Promise<void> {
    for (const span of spansOf(first * BLOCK_BYTES, lengthBytes)) {
      await this.locks.run(span, async () => {
        this.#context.disk.assertWritable();
        this.assertOpen(layer);
        await work(span, this.#indexOf(layer));
      });
    }
  }

  /** Works like `#eachSpan`, but several spans wait for the disk at a time. */
  async #eachSpanAtOnce(
    layer: Layer,
    first: number,
    lengthBytes: number,
    work: (span: Span, index: number) => Promise<void>,
  ): Promise<void> {
    const spans = spansOf(first * BLOCK_BYTES, lengthBytes);
    for (let at = 0; at < spans.length; at += INDEX_READS_MAX) {
      const batch = spans.slice(at, at + INDEX_READS_MAX);
      await allOf(
        batch.map((one) => this.#eachSpan(layer, one.first, one.count * BLOCK_BYTES, work)),
      );
    }
  }

  #indexOf(layer: Layer): number {
    const index = this.layers.indexOf(layer);
    if (index === -1) throw new OstError("OST_RELEASED", `${this.#describe(layer)} is deleted`);
    return index;
  }

  #assertState(layer: Layer, state: "filling" | "complete"): void {
    if (layer.state === state) return;
    throw new OstError("OST_INVALID", `${this.#describe(layer)} is ${layer.state}, not ${state}`);
  }

  #describe(layer: Layer): string {
    return `layer ${layer.name} of object ${this.live.id}`;
  }
}

/** Whether the index pages in memory show that no block of the span has to be copied. */
function isKeptNow(keepers: readonly Layer[], span: Span): boolean {
  const keeper = keepers.at(-1);
  assert(keeper !== undefined, "there is a layer to copy into");
  let missing: readonly Span[] = [keeper.clip(span)].filter(({ count }) => count > 0);
  for (const layer of keepers) missing = missing.flatMap((run) => layer.absentNow(run) ?? [run]);
  return missing.length === 0;
}

function withBlocksAhead({ first, count }: Span): Span {
  const restOfGroup = GROUP_BLOCKS - (first % GROUP_BLOCKS);
  return { first, count: Math.min(restOfGroup, Math.max(count, COPY_AHEAD_BLOCKS)) };
}

async function splitAll(layer: Layer, spans: readonly Span[]) {
  const all = { held: new Array<Span>(), absent: new Array<Span>() };
  for (const span of spans) {
    const { held, absent } = await layer.split(span);
    all.held.push(...held);
    all.absent.push(...absent);
  }
  return all;
}

/**
 * Works like `Promise.all`, but fails only after all work has ended, so that no work outlives its
 * lock.
 */
async function allOf(work: readonly Promise<void>[]): Promise<void> {
  if (work.length > 1) await Promise.allSettled(work);
  await Promise.all(work);
}

function hashed(span: Span, data: Uint8Array): Blocks {
  const hashes = new BigUint64Array(span.count);
  xxh3Blocks(data, BLOCK_BYTES, (hash, index) => (hashes[index] = hash));
  return { span, data, hashes };
}

function wrongBlocksOf({ span, data, hashes }: Blocks): readonly number[] {
  const wrong: number[] = [];
  xxh3Blocks(data, BLOCK_BYTES, (hash, index) => {
    if (hash !== hashes[index]) wrong.push(span.first + index);
  });
  return wrong;
}

function setBits(bits: Uint8Array, first: number, count: number): void {
  for (let bit = first; bit < first + count; bit++) {
    bits[bit >> 3] = (bits[bit >> 3] ?? 0) | (1 << (bit & 7));
  }
}
