// Copies data from replicas that may be damaged. Each block comes from a source that can read it. A
// block that no source can read is stored as known-bad: it keeps the source's checksum but not its
// data, so it answers an error until it is overwritten. Linux md's bad block list has the same job.
import type { FillToken, VolumeTarget } from "#workloads/core/rawstor/ost/index.ts";
import {
  CHECKSUM_BLOCK_BYTES,
  FEATURE_KNOWN_BAD,
  UNKNOWN_CHECKSUM,
} from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";
import type { Piece } from "./compare-copy.ts";
import type { LayerLink } from "./layer-link.ts";
import { halvesOf } from "./split-read.ts";

/** The live object or a layer of a replica that has every acknowledged write. */
export type BlockSource = Pick<CopyLink, "read" | "checksums">;

/** The destination of copied blocks. */
export interface BlockSink {
  write(offset: number, data: Uint8Array): Promise<void>;
  /** Stores blocks as known-bad, except those that have the given checksum already. */
  markDamaged(offset: number, checksums: BigUint64Array): Promise<void>;
}

/** Consecutive blocks. `data` is undefined if they are damaged on every source. */
export interface Run extends Piece {
  readonly data: Uint8Array | undefined;
}

/** Whether an error says that a block is damaged, and not that its replica has failed. */
export function isDamage(cause: unknown): boolean {
  if (cause instanceof CopyError) return cause.failure === "damaged";
  return cause instanceof RawstorError && cause.code === "RAWSTOR_DAMAGED";
}

/**
 * Copies whole blocks. Damage never makes it fail; any other error of a source or the sink does.
 * `sources` must name every replica that may have a block, the preferred one first.
 */
export async function copyPiece(
  sources: readonly BlockSource[],
  sink: BlockSink,
  piece: Piece,
): Promise<void> {
  for (const run of await salvage(sources, piece)) await storeRun(sources, sink, run);
}

/** Writes a run of {@link salvage}, or marks it as known-bad. */
export async function storeRun(
  sources: readonly BlockSource[],
  sink: BlockSink,
  run: Run,
): Promise<void> {
  if (run.data !== undefined) await sink.write(run.offset, run.data);
  else await sink.markDamaged(run.offset, await expectedChecksums(sources, run));
}

/**
 * Reads whole blocks, and halves the range until each part is intact on one source or is a single
 * lost block. Returns the parts in ascending order, with neighbouring lost blocks joined.
 */
export async function salvage(
  sources: readonly Pick<BlockSource, "read">[],
  { offset, lengthBytes }: Piece,
): Promise<readonly Run[]> {
  // Without this check, an empty list would declare every block lost.
  if (sources.length === 0) {
    throw new RawstorError("RAWSTOR_UNREACHABLE", "there is no current copy to read from");
  }
  for (const source of sources) {
    try {
      return [{ offset, lengthBytes, data: await source.read(offset, lengthBytes) }];
    } catch (cause: unknown) {
      if (!isDamage(cause)) throw cause;
    }
  }
  const halves = halvesOf({ offset, lengthBytes });
  if (halves === undefined) return [{ offset, lengthBytes, data: undefined }];
  return joinLost([...(await salvage(sources, halves[0])), ...(await salvage(sources, halves[1]))]);
}

function joinLost(runs: readonly Run[]): readonly Run[] {
  const joined: Run[] = [];
  for (const run of runs) {
    const last = joined.at(-1);
    if (last === undefined || last.data !== undefined || run.data !== undefined) joined.push(run);
    else joined[joined.length - 1] = { ...last, lengthBytes: last.lengthBytes + run.lengthBytes };
  }
  return joined;
}

/** The checksums that lost blocks should have, from the first source that still knows each. */
async function expectedChecksums(
  sources: readonly BlockSource[],
  { offset, lengthBytes }: Piece,
): Promise<BigUint64Array> {
  let expected = new BigUint64Array(lengthBytes / CHECKSUM_BLOCK_BYTES).fill(UNKNOWN_CHECKSUM);
  for (const source of sources) {
    if (!expected.includes(UNKNOWN_CHECKSUM)) break;
    const found = await source.checksums(offset, lengthBytes);
    expected = expected.map((sum, at) => (sum === UNKNOWN_CHECKSUM ? (found[at] ?? sum) : sum));
  }
  return expected;
}

/** The layer `name` on each of these replicas. */
export function layerSources(copies: readonly LayerLink[], name: string): readonly BlockSource[] {
  return copies.map((copy) => ({
    read: (offset, lengthBytes) => copy.runOn(name, (layer) => layer.read(offset, lengthBytes)),
    checksums: (offset, lengthBytes) =>
      copy.runOn(name, (layer) => layer.checksums(offset, lengthBytes)),
  }));
}

/** The live object of a replica. The caller must keep other writes away from the range. */
export function writeSink(link: CopyLink): BlockSink {
  return {
    write: (offset, data) => link.runChange((object) => object.write(offset, data)),
    markDamaged: (offset, checksums) => markLive(link, offset, checksums),
  };
}

/** The live object of a replica that is being rebuilt. Blocks written since `token` are kept. */
export function fillSink(link: CopyLink, token: FillToken): BlockSink {
  return {
    write: (offset, data) => link.runChange((object) => object.fill(token, offset, data)),
    markDamaged: (offset, checksums) => markLive(link, offset, checksums, token),
  };
}

/** Returns a sink that writes blocks into a layer that is being filled. */
export function layerSink(copy: LayerLink, name: string): BlockSink {
  return {
    write: (offset, data) => copy.runOn(name, (layer) => layer.fill(offset, data)),
    markDamaged: (offset, checksums) =>
      copy.runOn(name, async (layer, connection) => {
        await assertKnownBad(connection, offset);
        await layer.markDamaged(offset, checksums);
      }),
  };
}

async function markLive(
  link: CopyLink,
  offset: number,
  checksums: BigUint64Array,
  token?: FillToken,
): Promise<void> {
  await link.runOnTarget((connection) => assertKnownBad(connection, offset));
  await link.runChange((object) => object.markDamaged(offset, checksums, token));
}

function assertKnownBad({ hello }: VolumeTarget, offset: number): Promise<void> {
  if (hello.features?.includes(FEATURE_KNOWN_BAD) === true) return Promise.resolve();
  const message =
    `the block at ${String(offset)} is damaged on every current copy, ` +
    "and this target is too old to record that: upgrade it";
  return Promise.reject(new RawstorError("RAWSTOR_REFUSED", message));
}
