// The part of a rebuild that gives a replica the volume's snapshots (docs/design/snapshots.md). It
// runs while the volume is in use, and while snapshots are taken and deleted.
import { readyLayers } from "#api/workload/volume-snapshots.ts";
import type { LayerInfo, VolumeTarget } from "#workloads/core/rawstor/ost/index.ts";
import { CHECKSUMS_RANGE_BYTES_MAX } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import type { CopyLink } from "./copy-link.ts";
import type { Piece } from "./equalize.ts";
import { findDifferences } from "./equalize.ts";
import { currentLayerLinks, LayerLink, mayHaveLayers, readLayer } from "./layer-link.ts";
import type { Membership } from "./membership.ts";
import type { VolumeIo } from "./volume-io.ts";

/** The size of the range whose checksums are compared in one request. */
const COMPARE_BYTES = 64 << 20;
/** How many layers one call of `fill` takes on, counting those that it has to compare again. */
const FILLS_MAX = 256;

/** The dependencies of {@link LayerRebuild}. */
export interface LayerRebuildParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  /** The replica that is being rebuilt. */
  readonly link: CopyLink;
  /** Called after each piece that was copied; it limits the rate and reports progress. */
  readonly onCopied: (piece: Piece, totalBytes: number) => Promise<void>;
}

/** Makes the layers of one `Syncing` replica equal to those of the current replicas. */
export class LayerRebuild {
  readonly #parts: LayerRebuildParts;
  readonly #copy: LayerLink;

  constructor(parts: LayerRebuildParts) {
    this.#parts = parts;
    this.#copy = new LayerLink(parts.link, parts.membership.options.volume);
  }

  /** Deletes the layers that belong to no Ready snapshot, and returns the others. */
  async deleteDropped(): Promise<readonly LayerInfo[]> {
    const { membership } = this.#parts;
    if (!mayHaveLayers(membership.spec)) return [];
    const present = await this.#copy.list();
    const ready = readyLayers(membership.spec);
    for (const { name } of present.filter((one) => !ready.includes(one.name))) {
      await this.#copy.run((layers, id) => layers.delete(id, name));
    }
    return present.filter(({ name }) => ready.includes(name));
  }

  /**
   * Fills the missing layers, newest first. The live object must be filled already. Returns an
   * epoch in which the replica has every Ready snapshot.
   */
  async fill(): Promise<number> {
    const { membership } = this.#parts;
    for (let count = 0; count < FILLS_MAX; count += 1) {
      const { spec } = membership;
      const present = await this.deleteDropped();
      const ready = readyLayers(spec);
      const at = ready.findLastIndex(
        (name) => !present.some((one) => one.name === name && one.state === "complete"),
      );
      const name = ready[at];
      if (name === undefined) return spec.epoch;
      try {
        await this.#fillLayer(name, ready[at + 1]);
      } catch (cause: unknown) {
        const isDeleted = !readyLayers(membership.spec).includes(name);
        if (!isDeleted || !(cause instanceof RawstorError)) throw cause;
      }
    }
    throw new RawstorError("RAWSTOR_BUSY", `${this.#copy.target}: its snapshots keep changing`);
  }

  /** `base` is the next newer layer, which is complete on this replica, or else the live object. */
  async #fillLayer(name: string, base: string | undefined): Promise<void> {
    const original = (await this.#source.list()).find((one) => one.name === name);
    if (original === undefined) {
      throw new RawstorError("RAWSTOR_NOT_FOUND", `${this.#source.target}: no layer ${name}`);
    }
    const { sizeBytes } = original;
    const connection = await this.#create(original);
    for (let offset = 0; offset < sizeBytes; offset += CHECKSUMS_RANGE_BYTES_MAX) {
      const lengthBytes = Math.min(CHECKSUMS_RANGE_BYTES_MAX, sizeBytes - offset);
      const held = await Promise.all(
        [this.#source, this.#copy].map((one) =>
          one.runOn(name, (layer) => layer.heldRanges(offset, lengthBytes, base)),
        ),
      );
      for (const range of spansOf(held.flat())) await this.#copyDifferences(original, range);
    }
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

  async #copyDifferences({ name, sizeBytes }: LayerInfo, range: Piece): Promise<void> {
    const { membership, onCopied } = this.#parts;
    const checksumsOf = (one: LayerLink): Pick<CopyLink, "checksums"> => ({
      checksums: (offset, lengthBytes) =>
        one.runOn(name, (layer) => layer.checksums(offset, lengthBytes)),
    });
    this.#assertOpen();
    const pieces = await findDifferences(checksumsOf(this.#source), checksumsOf(this.#copy), range);
    for (const piece of pieces) {
      this.#assertOpen();
      const data = await readLayer(currentLayerLinks(membership), name, piece);
      await this.#copy.runOn(name, (layer) => layer.fill(piece.offset, data));
      await onCopied(piece, sizeBytes);
    }
  }

  #assertOpen(): void {
    if (!this.#parts.membership.isClosing) return;
    throw new RawstorError("RAWSTOR_CLOSED", "the volume is closing");
  }

  get #source(): LayerLink {
    const [source] = currentLayerLinks(this.#parts.membership);
    if (source !== undefined) return source;
    throw new RawstorError("RAWSTOR_UNREACHABLE", "there is no current copy to fill it from");
  }
}

/**
 * Covers the ranges with few spans of at most COMPARE_BYTES, in ascending order. Comparing the gaps
 * between scattered ranges costs less than a request for each range.
 */
function spansOf(ranges: readonly Piece[]): readonly Piece[] {
  const windows = new Map<number, { readonly from: number; readonly to: number }>();
  for (const { offset, lengthBytes } of ranges) {
    const end = offset + lengthBytes;
    for (let from = offset; from < end;) {
      const index = Math.floor(from / COMPARE_BYTES);
      const to = Math.min(end, (index + 1) * COMPARE_BYTES);
      const known = windows.get(index) ?? { from, to };
      windows.set(index, { from: Math.min(known.from, from), to: Math.max(known.to, to) });
      from = to;
    }
  }
  return [...windows.values()]
    .sort((a, b) => a.from - b.from)
    .map(({ from, to }) => ({ offset: from, lengthBytes: to - from }));
}
