import { SortedMap } from "#workloads/core/grid/store/index.ts";

/** Hexadecimal digits of a stamp time. */
const TIME_DIGITS = 16;

/**
 * The objects of an Mst replica that have a tombstone or an expiry time, ordered by the earliest.
 * A purge therefore reads only those that are due, however many expire later.
 */
export class TombstoneIndex {
  /** The key of each object in `#byTime`. */
  readonly #keys = new Map<string, string>();
  readonly #byTime = new SortedMap<string>();

  /** Sets the object's earliest stamp time; undefined removes the object. */
  set(id: string, time: number | undefined): void {
    const before = this.#keys.get(id);
    const key = time === undefined ? undefined : timeText(time) + id;
    if (key === before) return;
    if (before !== undefined) this.#byTime.delete(before);
    if (key === undefined) {
      this.#keys.delete(id);
      return;
    }
    this.#keys.set(id, key);
    this.#byTime.set(key, id);
  }

  /** At most `limit` objects that are due at this cut, earliest first, without those to keep. */
  due(cut: number, limit: number, keeps: (id: string) => boolean): readonly string[] {
    const due: string[] = [];
    const end = timeText(cut + 1);
    for (let start = ""; due.length < limit;) {
      const page = this.#byTime.page({ start, end }, { limit, reverse: false });
      const last = page.at(-1);
      if (last === undefined) break;
      for (const [, id] of page) if (!keeps(id)) due.push(id);
      start = `${last[0]}\u0000`;
    }
    return due.slice(0, limit);
  }
}

function timeText(time: number): string {
  return time.toString(16).padStart(TIME_DIGITS, "0");
}
