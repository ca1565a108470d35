// The layer operations of a simulated connection, as `layer-port.ts` of the protocol has them.
import {
  CHECKSUM_BLOCK_BYTES,
  LAYER_NAME_PATTERN,
  membersBetween,
  standsFor,
  UNKNOWN_CHECKSUM,
  type ByteRange,
  type DataRegions,
  type LayerInfo,
  type NewLayer,
  type ObjectId,
  type TargetLayer,
  type TargetLayers,
} from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import type { SimChain, StoredLayer } from "./sim-chain.ts";
import { checksumOf, checksumsOf, knownBad, regionsOf, type SimDisk } from "./sim-disk.ts";
import { accessesOf, pageReadsOf } from "./slow-disk.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;

/** The parts of a target that the layer operations use. */
export interface LayerHost {
  readonly disk: SimDisk;
  readonly isFull: boolean;
  readonly failsSync: boolean;
  readonly hasDataRegions: boolean;
  readonly onEvent: (event: "layer-repaired") => void;
  resumeDeletions(): void;
}

/** How a target serves a request. */
export interface AskOptions {
  /** Whether the request is served under any epoch. */
  readonly isFree?: boolean;
  /** Whether the request needs the installed epoch without delaying a new epoch. */
  readonly isHarmless?: boolean;
  /** The cold reads and syncs that it needs, one after another. */
  readonly accesses?: number;
}

/** Runs an action on the target. */
export type Ask = <T>(act: (target: LayerHost) => T, options?: AskOptions) => Promise<T>;

/** The simulated implementation of {@link TargetLayers}. */
export class SimLayers implements TargetLayers {
  readonly #ask: Ask;

  constructor(ask: Ask) {
    this.#ask = ask;
  }

  list(): Promise<readonly LayerInfo[]> {
    return this.#ask((target) => chainOf(target).infos, { isFree: true });
  }

  create(_id: ObjectId, layer: NewLayer): Promise<void> {
    return this.#ask((target) => {
      const chain = writableChainOf(target);
      if (!LAYER_NAME_PATTERN.test(layer.name)) throw refusal(`bad name ${layer.name}`);
      const plan = chain.plan(layer);
      if (plan.kind === "refused") throw refusal(plan.message);
      if (plan.kind === "exists") return;
      if (target.isFull) throw new RawstorError("RAWSTOR_NO_SPACE", "4096 bytes must be reserved");
      chain.insert(plan.index, layer);
    });
  }

  delete(_id: ObjectId, name: string): Promise<void> {
    return this.#ask((target) => {
      const chain = writableChainOf(target);
      const layer = chain.find(name);
      if (layer !== undefined) chain.markDeleting(layer);
      target.resumeDeletions();
    });
  }

  open(_id: ObjectId, name: string): Promise<TargetLayer | undefined> {
    const open = ({ disk }: LayerHost): TargetLayer | undefined => {
      const layer = disk.chain.find(name);
      return layer === undefined ? undefined : new SimLayer(this.#ask, layer, disk.chain);
    };
    return this.#ask(open, { isFree: true });
  }
}

class SimLayer implements TargetLayer {
  readonly name: string;
  readonly sequence: number;
  readonly sizeBytes: number;
  readonly state: "filling" | "complete";
  readonly #ask: Ask;
  readonly #layer: StoredLayer;
  /** The number of layers from this one to the newest. */
  readonly #depth: number;

  constructor(ask: Ask, layer: StoredLayer, { layers }: SimChain) {
    this.#depth = layers.length - layers.indexOf(layer);
    this.#ask = ask;
    this.#layer = layer;
    this.name = layer.name;
    this.sequence = layer.sequence;
    this.sizeBytes = layer.sizeBytes;
    this.state = layer.state === "complete" ? "complete" : "filling";
  }

  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return this.#look(
      0,
      0,
      (chain) => {
        const data = new Uint8Array(Math.max(0, Math.min(lengthBytes, this.sizeBytes - offset)));
        for (const [block, grain] of chain.resolve(this.#layer)) {
          const at = block * BLOCK - offset;
          if (at + BLOCK <= 0 || at >= data.byteLength) continue;
          if (grain.isDamaged) throw new RawstorError("RAWSTOR_DAMAGED", "simulated");
          const part = grain.data?.subarray(Math.max(0, -at), data.byteLength - at);
          if (part !== undefined) data.set(part, Math.max(0, at));
        }
        return data;
      },
      accessesOf(lengthBytes),
    );
  }

  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    return this.#look(
      offset,
      lengthBytes,
      (chain) => {
        const content = chain.resolve(this.#layer);
        const isSpoiled = (index: number): boolean =>
          this.#layer.state === "filling" &&
          content.get(offset / BLOCK + index)?.isDamaged === true;
        return checksumsOf(content, offset, lengthBytes).map((sum, at) =>
          isSpoiled(at) ? sum ^ 1n : sum,
        );
      },
      pageReadsOf(offset, lengthBytes, this.#depth + 1),
    );
  }

  heldRanges(offset: number, lengthBytes: number, base?: string): Promise<readonly ByteRange[]> {
    return this.#look(
      offset,
      lengthBytes,
      ({ layers }) => {
        const members = membersBetween(layers, layers.indexOf(this.#layer), base);
        const blocks = new Set(members.flatMap(({ grains }) => [...grains.keys()]));
        const ranges: { offset: number; lengthBytes: number }[] = [];
        for (const at of [...blocks].map((block) => block * BLOCK).sort((a, b) => a - b)) {
          if (at < offset || at >= offset + lengthBytes) continue;
          const last = ranges.at(-1);
          if (last !== undefined && last.offset + last.lengthBytes === at)
            last.lengthBytes += BLOCK;
          else ranges.push({ offset: at, lengthBytes: BLOCK });
        }
        return ranges;
      },
      pageReadsOf(offset, lengthBytes, this.#depth),
    );
  }

  heldRegions(first: number, base?: string): Promise<DataRegions | undefined> {
    return this.#look(0, 0, ({ layers }, { hasDataRegions }) => {
      const members = membersBetween(layers, layers.indexOf(this.#layer), base);
      const blocks = members.flatMap(({ grains }) => [...grains.keys()]);
      return hasDataRegions ? regionsOf(blocks, first, this.sizeBytes) : undefined;
    });
  }

  fill(offset: number, payload: Uint8Array): Promise<void> {
    return this.#store(offset, payload, (target, block, data) => {
      if (this.#layer.state !== "filling") throw refusal("the layer is complete");
      if (target.isFull) throw new RawstorError("RAWSTOR_NO_SPACE", "simulated");
      target.disk.chain.fill(this.#layer, block, { data, isDamaged: false });
    });
  }

  markDamaged(offset: number, checksums: BigUint64Array): Promise<void> {
    return this.#ask((target) => {
      const chain = writableChainOf(target);
      this.#assertUsable(chain, offset, checksums.length * BLOCK);
      if (this.#layer.state !== "filling") throw refusal("the layer is complete");
      for (const [index, checksum] of checksums.entries()) {
        const block = offset / BLOCK + index;
        const stored = chain.resolve(this.#layer).get(block);
        const mayDiffer = checksum === UNKNOWN_CHECKSUM && !this.#layer.grains.has(block);
        if (stored === undefined || mayDiffer || !standsFor(checksumOf(stored), checksum)) {
          chain.fill(this.#layer, block, knownBad(checksum));
        }
      }
    });
  }

  complete(): Promise<void> {
    return this.#ask((target) => {
      this.#assertUsable(writableChainOf(target), 0, 0);
      if (this.#layer.state === "filling") target.disk.chain.complete(this.#layer);
    });
  }

  /** Lists the damaged blocks as a scrub would find them, two at a time. */
  damagedBlocks(first: number): Promise<readonly number[]> {
    return this.#look(0, 0, () =>
      [...this.#layer.grains]
        .flatMap(([block, { isDamaged }]) => (isDamaged && block >= first ? [block] : []))
        .sort((a, b) => a - b)
        .slice(0, 2),
    );
  }

  repair(offset: number, payload: Uint8Array): Promise<void> {
    return this.#store(offset, payload, (target, block, data) => {
      if (this.#layer.state !== "complete") throw refusal("the layer is being filled");
      if (target.disk.chain.repair(this.#layer, block, data)) target.onEvent("layer-repaired");
    });
  }

  #look<T>(
    offset: number,
    lengthBytes: number,
    look: (chain: SimChain, target: LayerHost) => T,
    accesses = 0,
  ): Promise<T> {
    const act = (target: LayerHost): T => {
      this.#assertUsable(chainOf(target), offset, lengthBytes);
      return look(target.disk.chain, target);
    };
    return this.#ask(act, { isFree: this.#layer.state === "complete", accesses });
  }

  #store(
    offset: number,
    payload: Uint8Array,
    store: (target: LayerHost, block: number, data: Uint8Array) => void,
  ): Promise<void> {
    const data = new Uint8Array(payload);
    return this.#ask(
      (target) => {
        this.#assertUsable(writableChainOf(target), offset, data.byteLength);
        for (let at = 0; at < data.byteLength; at += BLOCK) {
          store(target, (offset + at) / BLOCK, data.subarray(at, at + BLOCK));
        }
      },
      { accesses: accessesOf(data.byteLength) },
    );
  }

  #assertUsable(chain: SimChain, offset: number, lengthBytes: number): void {
    if (chain.find(this.name) !== this.#layer) {
      throw new RawstorError("RAWSTOR_NOT_FOUND", "the layer was deleted");
    }
    if (
      offset % BLOCK !== 0 ||
      lengthBytes % BLOCK !== 0 ||
      offset + lengthBytes > this.sizeBytes
    ) {
      throw refusal("the range is not made of blocks of the layer");
    }
  }
}

function chainOf({ disk }: LayerHost): SimChain {
  if (disk.isEmpty) throw new RawstorError("RAWSTOR_NOT_FOUND", "there is no such object");
  return disk.chain;
}

function writableChainOf(target: LayerHost): SimChain {
  if (target.failsSync) throw new RawstorError("RAWSTOR_IO", "simulated");
  return chainOf(target);
}

function refusal(message: string): RawstorError {
  return new RawstorError("RAWSTOR_REFUSED", message);
}
