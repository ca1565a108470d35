/**
 * A Map for entries that come and go with every call.
 *
 * A Map that is never empty for long makes V8 replace its table every few dozen changes. Once one
 * table is in the old generation, so are all its successors, and a replaced table still points to
 * its values. So every call that was running at a replacement would survive until the next full
 * collection, with all that it refers to. Here the table holds only cells, which `delete` empties.
 */
export class InFlight<Key extends string | number, Value extends NonNullable<unknown>> {
  readonly #cells = new Map<Key, { value: Value | undefined }>();

  get size(): number {
    return this.#cells.size;
  }

  has(key: Key): boolean {
    return this.#cells.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#cells.get(key)?.value;
  }

  set(key: Key, value: Value): void {
    const cell = this.#cells.get(key);
    if (cell === undefined) this.#cells.set(key, { value });
    else cell.value = value;
  }

  /** Returns false if there was no such entry. */
  delete(key: Key): boolean {
    const cell = this.#cells.get(key);
    if (cell !== undefined) cell.value = undefined;
    return this.#cells.delete(key);
  }

  clear(): void {
    for (const key of this.#cells.keys()) this.delete(key);
  }

  keys(): Iterable<Key> {
    return this.#cells.keys();
  }

  *values(): Iterable<Value> {
    for (const [, value] of this) yield value;
  }

  /** In the order of insertion. As in a Map, entries may be added and deleted meanwhile. */
  *[Symbol.iterator](): Iterator<[Key, Value]> {
    for (const [key, { value }] of this.#cells) if (value !== undefined) yield [key, value];
  }
}
