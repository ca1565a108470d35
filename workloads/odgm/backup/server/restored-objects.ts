import { crc32 } from "node:zlib";

/** The objects that one attempt has sent so far: their number, and a checksum of their ids. */
export interface Sent {
  readonly count: number;
  readonly checksum: number;
}

/** The progress at the start of an attempt, when no object has been sent. */
export const NOTHING_SENT: Sent = { count: 0, checksum: 0 };

/**
 * Remembers which objects the attempts of one restore have written to an Mst replica, so that a
 * later attempt does not overwrite the changes that clients have made since. Every attempt sends
 * the objects in the same order, so a count stands for all completed parts, and only the ids of an
 * unfinished part are kept.
 */
export class RestoredObjects {
  /** The furthest point up to which an attempt has written every object. */
  #completed = NOTHING_SENT;
  /** Ids written after that point. `noteWritten` adds them, and `complete` removes them. */
  readonly #further = new Set<string>();

  /**
   * For a part that follows `before`, returns the ids that are still to be written, and the point
   * after the part. Returns undefined if this attempt sends other objects than an earlier one did.
   */
  plan(
    before: Sent,
    ids: readonly string[],
    isLast: boolean,
  ): { readonly missing: ReadonlySet<string>; readonly after: Sent } | undefined {
    const completed = this.#completed;
    const missing = new Set<string>();
    let { count, checksum } = before;
    for (const id of ids) {
      count += 1;
      checksum = crc32(`${id}\u0000`, checksum);
      if (count === completed.count && checksum !== completed.checksum) return undefined;
      if (count > completed.count && !this.#further.has(id)) missing.add(id);
    }
    return isLast && count < completed.count ? undefined : { missing, after: { count, checksum } };
  }

  noteWritten(id: string): void {
    this.#further.add(id);
  }

  /** Notes that all objects of a part are written. */
  complete(after: Sent, ids: readonly string[]): void {
    if (after.count > this.#completed.count) this.#completed = after;
    for (const id of ids) this.#further.delete(id);
  }

  /** Number of ids in memory. */
  get size(): number {
    return this.#further.size;
  }
}
