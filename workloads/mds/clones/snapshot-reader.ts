// Reads a Ready snapshot by the offsets of its volume, across all stripes and without a lease.
import { randomUUID } from "node:crypto";

import { assert } from "#api/base/index.ts";
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import type { StripePiece } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { piecesOf, stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { ByteRange } from "#workloads/core/rawstor/ost/index.ts";
import { CHECKSUM_BLOCK_BYTES, parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { connectWith } from "#workloads/rawstor/volume/open-volume.ts";

import type { MapStore } from "../maps.ts";
import { LayerReader } from "./layer-reader.ts";

/** The largest range that is read at once. It divides every chunk size. */
const PIECE_BYTES = 1 << 20;

/**
 * The granularity at which zeros are skipped. A smaller one would cost more requests than it saves.
 */
const HOLE_BYTES = 64 << 10;

const ZERO_CHECKSUM = xxh3(new Uint8Array(CHECKSUM_BLOCK_BYTES));

/** A Ready snapshot. `spec` is the map of its volume, or of stripe 0. */
export interface ReadySnapshot {
  readonly volumeId: string;
  readonly spec: RawstorMapSpec;
  readonly layer: string;
  readonly sizeBytes: number;
}

/** Calls may run concurrently, and reject as those of a {@link LayerReader} do. */
export class SnapshotReader {
  readonly sizeBytes: number;
  readonly #layout: RawstorMapSpec["stripe"];
  readonly #stripes: readonly LayerReader[];

  constructor(
    { volumeId, spec, layer, sizeBytes }: ReadySnapshot,
    maps: Pick<MapStore, "get">,
    keyOf: (volumeId: string) => Uint8Array,
  ) {
    this.sizeBytes = sizeBytes;
    this.#layout = spec.stripe;
    const client = `clone-${randomUUID()}`;
    this.#stripes = stripeIdsOf(volumeId, spec).map((id) => {
      const volume = parseObjectId(id);
      assert(volume !== undefined, "a volume with a snapshot is named by a UUID");
      const copies = () => copiesIn(maps.get(id)?.spec ?? { copies: [] }, "Current");
      const connect = connectWith(() => keyOf(id));
      return new LayerReader({ volume, layer, copies, connect, client });
    });
  }

  /** Resolves if some current copy of each stripe serves the snapshot. */
  async probe(): Promise<void> {
    await Promise.all(this.#stripes.map((stripe) => stripe.probe()));
  }

  /**
   * Returns the parts of a range that are not holes, as ascending ranges that cross no multiple of
   * 1 MiB. `offset` is a multiple of 64 KiB.
   */
  async dataRanges(offset: number, lengthBytes: number): Promise<readonly ByteRange[]> {
    const lists = await Promise.all(
      this.#piecesOf(offset, lengthBytes).map(async (piece) => {
        const checksums = await this.#readerOf(piece).checksums(piece.offset, piece.lengthBytes);
        const count = piece.lengthBytes / CHECKSUM_BLOCK_BYTES;
        assert(checksums.length === count, "a layer lists the checksum of each block");
        return dataRangesOf(checksums, offset + piece.start);
      }),
    );
    return lists.flat();
  }

  /** Reads one of the ranges that {@link dataRanges} returned. */
  async read({ offset, lengthBytes }: ByteRange): Promise<Uint8Array> {
    const [piece] = this.#piecesOf(offset, lengthBytes);
    assert(piece?.lengthBytes === lengthBytes, "the range lies in one chunk");
    const data = await this.#readerOf(piece).read(piece.offset, lengthBytes);
    assert(data.length === lengthBytes, "the layer is as large as its snapshot");
    return data;
  }

  close(): void {
    for (const stripe of this.#stripes) stripe.close();
  }

  #piecesOf(offset: number, lengthBytes: number): readonly StripePiece[] {
    if (this.#layout === undefined) return [{ stripe: 0, offset, lengthBytes, start: 0 }];
    return piecesOf(this.#layout, offset, lengthBytes);
  }

  #readerOf({ stripe }: StripePiece): LayerReader {
    const reader = this.#stripes[stripe];
    assert(reader !== undefined, "the layout has this stripe");
    return reader;
  }
}

/** `checksums` are those of the blocks from `offset` on. */
function dataRangesOf(checksums: BigUint64Array, offset: number): readonly ByteRange[] {
  const step = HOLE_BYTES / CHECKSUM_BLOCK_BYTES;
  const ranges: { offset: number; lengthBytes: number }[] = [];
  for (let block = 0; block < checksums.length; block += step) {
    const run = checksums.subarray(block, block + step);
    if (run.every((checksum) => checksum === ZERO_CHECKSUM)) continue;
    const start = offset + block * CHECKSUM_BLOCK_BYTES;
    const lengthBytes = run.length * CHECKSUM_BLOCK_BYTES;
    const last = ranges.at(-1);
    const isAdjacent = last !== undefined && last.offset + last.lengthBytes === start;
    if (isAdjacent && start % PIECE_BYTES !== 0) last.lengthBytes += lengthBytes;
    else ranges.push({ offset: start, lengthBytes });
  }
  return ranges;
}
