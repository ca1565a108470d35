// The part of a rebuild that gives a replica the volume's snapshots (docs/design/snapshots.md). It
// runs while the volume is in use, and while snapshots are taken and deleted.
import { readyLayers } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import type {
  DataRegions,
  LayerInfo,
  TargetLayer,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import { compareAndCopy, type Comparable, type Piece } from "./compare-copy.ts";
import type { CopyLink } from "./copy-link.ts";
import { allEnded, currentLayerLinks, LayerLink, mayHaveLayers } from "./layer-link.ts";
import type { Membership } from "./membership.ts";
import { copyPiece, layerSink, layerSources } from "./salvage.ts";
import { rotated, type Throttle } from "./throttle.ts";
import type { VolumeIo } from "./volume-io.ts";

/**
 * The maximum number of index pages that one request makes a target of an older release read, one
 * by one.
 */
const INDEX_PAGES_MAX = 32;
/**
 * The maximum number of layers that one call of `fill` handles, including those that it has to
 * compare again.
 */
const FILLS_MAX = 256;

/** The dependencies of {@link LayerRebuild}. */
export interface LayerRebuildParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  /** The replica that is being rebuilt. */
  readonly link: CopyLink;
  readonly throttle: Throttle;
  readonly onProgress: (doneBytes: number, totalBytes: number) => Promise<void>;
}

/** Makes the layers of one `Syncing` replica equal to those of the current replicas. */
export class LayerRebuild {
  readonly #parts: LayerRebuildParts;
  readonly #copy: LayerLink;

  constructor(parts: LayerRebuildParts) {
    this.#parts = parts;
    this.#copy = new LayerLink(parts.link, parts.membership.options.volume);
  }

  /**
   * Deletes the layers that belong to no Ready snapshot. The replica must not take part in new
   * snapshots yet, because their layers exist before they are Ready.
   */
  async deleteDropped(): Promise<void> {
    const present = await this.#list();
    const ready = readyLayers(this.#parts.membership.spec);
    for (const { name } of present.filter((one) => !ready.includes(one.name))) {
      await this.#copy.run((layers, id) => layers.delete(id, name));
    }
  }

  /**
   * Fills the missing layers, newest first. The live object must be filled already. Returns an
   * epoch in which the replica has every Ready snapshot.
   */
  async fill(): Promise<number> {
    const { membership } = this.#parts;
    for (let count = 0; count < FILLS_MAX; count += 1) {
      const { spec } = membership;
      const present = await this.#list();
      const ready = readyLayers(spec);
      const at = ready.findLastIndex(
        (name) => !present.some((one) => one.name === name && one.state === "complete"),
      );
      const name = ready[at];
      if (name === undefined) return spec.epoch;
      try {
        await this.fillLayer(name, ready[at + 1]);
      } catch (cause: unknown) {
        const isDeleted = !readyLayers(membership.spec).includes(name);
        if (!isDeleted || !(cause instanceof RawstorError)) throw cause;
      }
    }
    throw new RawstorError("RAWSTOR_BUSY", `${this.#copy.target}: its snapshots keep changing`);
  }

  /**
   * Fills one layer. `base` is the next newer layer, which must be complete on this replica, or
   * else undefined for the live object.
   */
  async fillLayer(name: string, base: string | undefined): Promise<void> {
    const { throttle, onProgress } = this.#parts;
    const { original, holders } = await this.#findOriginal(name);
    const { sizeBytes } = original;
    const connection = await this.#create(original);
    // Each fill is durable when it is answered, so there are no checkpoints. Fills that run
    // together share the sync of the target's journal.
    await compareAndCopy({
      ranges: [{ offset: 0, lengthBytes: sizeBytes }],
      source: this.#comparable(() => this.#sources(holders)[0], name, base),
      target: this.#comparable(() => this.#copy, name, base),
      copy: (piece) => this.#copyPiece(this.#sources(holders), name, piece),
      throttle,
      // A region costs a cold read for each newer layer that has blocks in it.
      windowRegions: 1,
      onProgress: (offset) => onProgress(offset, sizeBytes),
    });
    // A new connection may mean that the target has crashed and lost fills. The layer then stays
    // incomplete, and `fill` compares it again.
    await this.#copy.runOn(name, async (layer, present) => {
      if (present === connection) await layer.complete();
    });
  }

  /**
   * Creates the layer while no write is in flight, so that it starts from data that all replicas
   * agree on. Returns the connection over which that was done.
   */
  async #create({ name, sequence, sizeBytes, storedBytes }: LayerInfo): Promise<VolumeTarget> {
    const { io, link } = this.#parts;
    await link.flush();
    const release = await io.lock(0, Number.MAX_SAFE_INTEGER);
    try {
      const layer = { name, sequence, sizeBytes, expectedBytes: storedBytes };
      const connection = await this.#copy.run(async (layers, id, present) => {
        await layers.create(id, { ...layer, state: "filling" });
        return present;
      });
      // The layer reads through to the live object, which must not have lost writes by now.
      await link.flush();
      return connection;
    } finally {
      release();
    }
  }

  async #list(): Promise<readonly LayerInfo[]> {
    return mayHaveLayers(this.#parts.membership.spec) ? this.#copy.list() : [];
  }

  /** Finds the layer, and the targets of the current replicas on which it is complete. */
  async #findOriginal(name: string) {
    const lists = await allEnded(
      currentLayerLinks(this.#parts.membership).map(async (one) =>
        (await one.list()).map((layer) => ({ target: one.target, layer })),
      ),
    );
    const found = lists
      .flat()
      .filter(({ layer }) => layer.name === name && layer.state === "complete");
    const original = found[0]?.layer;
    if (original !== undefined) return { original, holders: found.map(({ target }) => target) };
    throw new RawstorError("RAWSTOR_NOT_FOUND", `no current copy has the layer ${name}`);
  }

  #sources(holders: readonly string[]): readonly [LayerLink, ...LayerLink[]] {
    const { membership, throttle } = this.#parts;
    const current = currentLayerLinks(membership).filter(({ target }) => holders.includes(target));
    const [first, ...others] = rotated(current, throttle);
    if (first !== undefined) return [first, ...others];
    throw new RawstorError("RAWSTOR_UNREACHABLE", "there is no current copy to fill it from");
  }

  #comparable(linkOf: () => LayerLink, name: string, base: string | undefined): Comparable {
    const regionsOf = async (layer: TargetLayer, first: number): Promise<DataRegions> => {
      const ready = readyLayers(this.#parts.membership.spec);
      const end = base !== undefined && ready.includes(base) ? ready.indexOf(base) : ready.length;
      const depth = Math.max(1, end - ready.indexOf(name));
      return (await layer.heldRegions(first, base)) ?? regionsByRanges(layer, first, base, depth);
    };
    return {
      checksums: (offset, lengthBytes) =>
        linkOf().runOn(name, (layer) => layer.checksums(offset, lengthBytes)),
      dataRegions: (first) => linkOf().runOn(name, (layer) => regionsOf(layer, first)),
    };
  }

  #copyPiece(sources: readonly LayerLink[], name: string, piece: Piece): Promise<void> {
    return copyPiece(layerSources(sources, name), layerSink(this.#copy, name), piece);
  }
}

/** `heldRegions` for a target of an older release, which reads the index of `depth` layers. */
async function regionsByRanges(
  layer: TargetLayer,
  first: number,
  base: string | undefined,
  depth: number,
): Promise<DataRegions> {
  const end = first + Math.ceil(INDEX_PAGES_MAX / depth);
  const from = first * REGION_BYTES;
  const lengthBytes = Math.min(end * REGION_BYTES, layer.sizeBytes) - from;
  const regions = new Set<number>();
  for (const held of await layer.heldRanges(from, lengthBytes, base)) {
    const last = Math.floor((held.offset + held.lengthBytes - 1) / REGION_BYTES);
    for (let one = Math.floor(held.offset / REGION_BYTES); one <= last; one += 1) regions.add(one);
  }
  return { regions: [...regions], end };
}
