import { SortedMap } from "#workloads/core/grid/store/index.ts";

/** The number of hexadecimal digits of a stamp time. */
const TIME_DIGITS = 16;

/**
 * The objects of an Mst replica that have a tombstone or an expiry time, ordered by the earliest.
 * A purge therefore reads only those that are due, however many expire later.
 */
export class TombstoneIndex {
  /** The key of each object in `#byTime`. */
  readonly #keys = new Map<string, string>();
  readonly #byTime = new SortedMap<string>();
  /** The running purge keeps all objects before this key. `due` moves it, and `set` lowers it. */
  #start = "";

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
    if (key < this.#start) this.#start = key;
  }

  /**
   * Reads at most `limit` objects that are due at this cut, earliest first, and returns those that
   * are not to be kept. Returns undefined if all of them are kept and more follow. An empty list
   * ends the purge; until then, an object that was kept once may be passed over.
   */
  due(cut: number, limit: number, keeps: (id: string) => boolean): readonly string[] | undefined {
    const range = { start: this.#start, end: timeText(cut + 1) };
    const page = this.#byTime.page(range, { limit, reverse: false });
    const due: string[] = [];
    for (const [key, id] of page) {
      if (!keeps(id)) due.push(id);
      else if (due.length === 0) this.#start = `${key}\u0000`;
    }
    if (due.length > 0) return due;
    if (page.length === limit) return undefined;
    this.#start = "";
    return due;
  }
}

function timeText(time: number): string {
  return time.toString(16).padStart(TIME_DIGITS, "0");
}
