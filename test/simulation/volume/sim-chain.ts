// The layers on a simulated disk. The real target's functions decide where a layer goes and which
// layer keeps a block; the storage is a model in which each step is atomic and durable. The power
// can fail after any step. The live object keeps losing what was not flushed (sim-disk.ts).
import type {
  ChainLayer,
  LayerInfo,
  LayerPlan,
  LayerState,
  NewLayer,
} from "#workloads/core/rawstor/ost/index.ts";
import { CHECKSUM_BLOCK_BYTES, keepersOf, planLayer } from "#workloads/core/rawstor/ost/index.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;

/** A stored block. A damaged one keeps its bytes here, because its stored checksum is theirs. */
export interface Grain {
  /** Undefined for zeros. Never changed in place. */
  readonly data: Uint8Array | undefined;
  readonly isDamaged: boolean;
  /** The checksum of a damaged block if it is not that of `data`, which then means nothing. */
  readonly checksum?: bigint | undefined;
}

/** One layer with the blocks that it holds, by number. */
export interface StoredLayer extends ChainLayer {
  state: LayerState;
  readonly grains: Map<number, Grain>;
}

/** The parts of the live object that the layer chain uses. */
export interface LiveObject {
  readonly sizeBytes: number | undefined;
  /** The numbers of the blocks that are not holes. */
  readonly blocks: readonly number[];
  grain(block: number): Grain;
  flush(): void;
}

/**
 * The points at which the power can fail. Each names the step that has just completed or become
 * durable.
 */
export const STEPS = [
  ...["flushed", "created", "kept", "changed", "filled", "completed"],
  ...["marked", "handed", "punched", "removed"],
] as const;

/** One of {@link STEPS}. */
export type Step = (typeof STEPS)[number];

/** The layers of one object. */
export class SimChain {
  /** The layers, oldest first. */
  readonly layers: StoredLayer[] = [];
  /** Called after each step. If it throws, the operation ends there. */
  onStep: (step: Step) => void = () => undefined;
  readonly #live: LiveObject;

  constructor(live: LiveObject) {
    this.#live = live;
  }

  get infos(): readonly LayerInfo[] {
    return this.layers.map(({ grains, ...layer }) => ({
      ...layer,
      storedBytes: [...grains.values()].filter(({ data }) => data !== undefined).length * BLOCK,
      damagedBlocks: [...grains.values()].filter(({ isDamaged }) => isDamaged).length,
    }));
  }

  /** The layer of this name, unless it is being deleted. */
  find(name: string): StoredLayer | undefined {
    return this.layers.find((one) => one.name === name && one.state !== "deleting");
  }

  /** The content of a layer by block; holes may have no entry. */
  resolve(layer: StoredLayer): ReadonlyMap<number, Grain> {
    const content = new Map(this.#live.blocks.map((block) => [block, this.#live.grain(block)]));
    for (const { grains } of this.layers.slice(this.layers.indexOf(layer)).reverse()) {
      for (const [block, grain] of grains) content.set(block, grain);
    }
    for (const block of content.keys()) if (block * BLOCK >= layer.sizeBytes) content.delete(block);
    return content;
  }

  plan(wanted: NewLayer): LayerPlan {
    return planLayer(this.layers, this.#live.sizeBytes ?? 0, wanted);
  }

  insert(index: number, { name, sequence, sizeBytes, state }: NewLayer): void {
    this.#live.flush();
    this.onStep("flushed");
    this.layers.splice(index, 0, { name, sequence, sizeBytes, state, grains: new Map() });
    this.onStep("created");
  }

  /** Changes a block of the live object through `apply`. */
  changeLive(block: number, apply: () => void): void {
    if (this.layers.length === 0) return apply();
    if (this.#keep(this.layers.length, block, this.#live.grain(block))) this.onStep("kept");
    apply();
    this.onStep("changed");
  }

  fill(layer: StoredLayer, block: number, grain: Grain): void {
    const index = this.layers.indexOf(layer);
    if (this.#keep(index, block, this.#grainAt(index, block))) this.onStep("kept");
    layer.grains.set(block, grain);
    this.onStep("filled");
  }

  complete(layer: StoredLayer): void {
    this.#live.flush();
    this.onStep("flushed");
    layer.state = "complete";
    this.onStep("completed");
  }

  /** Replaces a damaged block where it is held, and one of the live object in the newest layer. */
  repair(layer: StoredLayer, block: number, data: Uint8Array): boolean {
    const index = this.layers.indexOf(layer);
    if (!this.#grainAt(index, block).isDamaged) return false;
    const holder =
      this.layers.slice(index).find(({ grains }) => grains.has(block)) ??
      this.layers.findLast(({ state }) => state !== "deleting");
    holder?.grains.set(block, { data, isDamaged: false });
    return true;
  }

  markDeleting(layer: StoredLayer): void {
    layer.state = "deleting";
    this.onStep("marked");
  }

  /** Hands over up to `count` blocks of a layer that is being deleted, or removes it if empty. */
  continueDeletion(layer: StoredLayer, count: number): void {
    const index = this.layers.indexOf(layer);
    const batch = [...layer.grains].slice(0, count);
    for (const [block, grain] of batch) if (this.#keep(index, block, grain)) this.onStep("handed");
    for (const [block] of batch) {
      layer.grains.delete(block);
      this.onStep("punched");
    }
    if (batch.length > 0) return;
    this.layers.splice(index, 1);
    this.onStep("removed");
  }

  #grainAt(index: number, block: number): Grain {
    const holder = this.layers.slice(index).find(({ grains }) => grains.has(block));
    return holder?.grains.get(block) ?? this.#live.grain(block);
  }

  /** Copies a block of the member at `index` into the older layer that needs it, if one does. */
  #keep(index: number, block: number, grain: Grain): boolean {
    const asked = keepersOf(this.layers, index);
    const keeper = asked.at(-1);
    if (keeper === undefined || block * BLOCK >= keeper.sizeBytes) return false;
    if (asked.some(({ grains }) => grains.has(block))) return false;
    keeper.grains.set(block, grain);
    return true;
  }
}
