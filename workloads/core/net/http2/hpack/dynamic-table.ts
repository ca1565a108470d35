// The dynamic table (RFC 7541 sections 2.3.2 and 4): the fields that one side of a connection has
// sent most recently, the newest being number 1 (after the static table). Both sides keep a copy.

/** The bytes that a field counts for in addition to its text (section 4.1). */
export const FIELD_OVERHEAD_BYTES = 32;

/** The size of the dynamic table until a setting changes it (RFC 9113 section 6.5.2). */
export const TABLE_BYTES_DEFAULT = 4096;

/**
 * The table's arrays are compacted only after at least this many evictions, so that compaction is
 * rare.
 */
const FREE_PLACES_MAX = 64;

/** A table with a maximum size, which evicts its oldest fields first. */
export class DynamicTable {
  /** The names, newest last. Those before `#oldest` were evicted. */
  readonly #names: string[] = [];
  readonly #values: string[] = [];
  #oldest = 0;
  #bytes = 0;
  #bytesMax = TABLE_BYTES_DEFAULT;

  /** The number of fields in the table. */
  get count(): number {
    return this.#names.length - this.#oldest;
  }

  get bytesMax(): number {
    return this.#bytesMax;
  }

  /**
   * Returns the name of the field with this index, counted from 1; undefined if there is no such
   * field.
   */
  name(number: number): string | undefined {
    const at = this.#names.length - number;
    return at >= this.#oldest ? this.#names[at] : undefined;
  }

  /**
   * Returns the value of the field with this index, counted from 1; undefined if there is no such
   * field.
   */
  value(number: number): string | undefined {
    const at = this.#values.length - number;
    return at >= this.#oldest ? this.#values[at] : undefined;
  }

  /** A field larger than the whole table empties it and is not kept (section 4.4). */
  insert(name: string, value: string): void {
    const bytes = name.length + value.length + FIELD_OVERHEAD_BYTES;
    this.#evict(this.#bytesMax - bytes);
    if (bytes > this.#bytesMax) return;
    this.#names.push(name);
    this.#values.push(value);
    this.#bytes += bytes;
  }

  resize(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    this.#evict(bytesMax);
  }

  #evict(bytesMax: number): void {
    while (this.#bytes > bytesMax && this.count > 0) {
      const name = this.#names[this.#oldest] ?? "";
      const value = this.#values[this.#oldest] ?? "";
      this.#bytes -= name.length + value.length + FIELD_OVERHEAD_BYTES;
      this.#names[this.#oldest] = "";
      this.#values[this.#oldest] = "";
      this.#oldest += 1;
    }
    if (this.#oldest < FREE_PLACES_MAX || this.#oldest < this.count) return;
    this.#names.splice(0, this.#oldest);
    this.#values.splice(0, this.#oldest);
    this.#oldest = 0;
  }
}
