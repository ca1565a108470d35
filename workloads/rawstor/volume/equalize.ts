// Resyncs ranges between the replicas of a volume that is not being written.
import type { Piece } from "./compare-copy.ts";
import { compareAndCopy, objectOf } from "./compare-copy.ts";
import type { CopyLink } from "./copy-link.ts";
import { CopyError } from "./copy-link.ts";
import type { VolumeTime } from "./ports.ts";
import { Throttle } from "./throttle.ts";

export type { Piece };

/**
 * Makes ranges identical on all replicas by copying them from the first replica in `links`. Where
 * that replica is damaged, the next undamaged one is the source. The caller must prevent concurrent
 * writes to the ranges. Even after a failure, no write of the resync is still running.
 */
export async function equalize(
  links: readonly CopyLink[],
  ranges: readonly Piece[],
  time: VolumeTime,
): Promise<void> {
  const [first, ...others] = links;
  if (first === undefined) return;
  const throttle = new Throttle({ time });
  for (const other of others) {
    const copy = async (piece: Piece): Promise<void> => {
      const { from, data } = await readUndamaged(links, piece);
      const to = from === first ? [other] : links.filter((link) => link !== from);
      for (const link of to) await link.runChange((object) => object.write(piece.offset, data));
    };
    const [source, target] = [objectOf(() => first), objectOf(() => other)];
    await compareAndCopy({ ranges, source, target, copy, throttle });
  }
}

/**
 * Reads a range from the first replica that has no checksum error in it. Throws {@link CopyError}
 * if all replicas are damaged there, or if one fails for another reason.
 */
export async function readUndamaged(
  links: readonly CopyLink[],
  { offset, lengthBytes }: Piece,
): Promise<{ readonly from: CopyLink; readonly data: Uint8Array }> {
  let lastError: unknown;
  for (const from of links) {
    try {
      return { from, data: await from.read(offset, lengthBytes) };
    } catch (cause: unknown) {
      if (!(cause instanceof CopyError) || cause.failure !== "damaged") throw cause;
      lastError = cause;
    }
  }
  throw lastError;
}
