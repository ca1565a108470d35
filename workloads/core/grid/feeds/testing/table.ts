// The table `t` of one object, with the checksum that a runner would keep.
import { addHashes, renderChecksum, rowHashOf, type StoredRow } from "../checksum.ts";
import type { FeedSource } from "../pages.ts";

/** Rows in memory. Its keys must be ASCII. */
export class TestTable implements FeedSource {
  /** The JSON of each row, by the key of its entry. */
  rows = new Map<string, string>();
  /** False for a table that an import or an older release has written. */
  hasChecksum = true;
  #next = 0;

  get system(): string {
    const sum = this.#all().reduce((total, row) => addHashes(total, rowHashOf(row)), 0);
    return JSON.stringify({ tables: { t: this.hasChecksum ? { sum: renderChecksum(sum) } : {} } });
  }

  push(value: unknown): void {
    this.rows.set(`t/${String(this.#next++).padStart(12, "0")}`, JSON.stringify(value));
  }

  stamp(): string {
    return JSON.stringify([...this.rows]);
  }

  list(range: Parameters<FeedSource["list"]>[0]): ReturnType<FeedSource["list"]> {
    const { prefix, start = "", after = "", reverse = false, limit } = range;
    const rows = this.#all().filter(
      ({ key }) => key.startsWith(prefix) && key >= start && key > after,
    );
    return { rows: (reverse ? rows.reverse() : rows).slice(0, limit), more: rows.length >= limit };
  }

  #all(): StoredRow[] {
    const rows = Array.from(this.rows, ([key, json]) => ({ key, json, note: "" }));
    return rows.sort((one, two) => (one.key < two.key ? -1 : 1));
  }
}
