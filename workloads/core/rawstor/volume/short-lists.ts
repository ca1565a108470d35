// A set and a map for a few entries that come and go with every request. The built-in ones allocate
// a hash table when they are created, and again as entries are added and deleted. These search an
// array instead, and keep the order of insertion too. Iteration works on a copy.

const NONE: readonly never[] = [];

/** A set whose operations take time linear in its size. */
export class ShortSet<T> {
  /** The items. The array is allocated by the first `add`. */
  #items: T[] | undefined;

  get size(): number {
    return this.#items?.length ?? 0;
  }

  has(item: T): boolean {
    return this.#items?.includes(item) === true;
  }

  add(item: T): void {
    if (this.#items === undefined) this.#items = [item];
    else if (!this.#items.includes(item)) this.#items.push(item);
  }

  delete(item: T): boolean {
    const index = this.#items?.indexOf(item) ?? -1;
    if (this.#items === undefined || index < 0) return false;
    removeAt(this.#items, index);
    return true;
  }

  clear(): void {
    this.#items = undefined;
  }

  values(): readonly T[] {
    return this.#items === undefined || this.#items.length === 0 ? NONE : this.#items.slice();
  }

  [Symbol.iterator](): Iterator<T> {
    return this.values().values();
  }
}

/** A map whose operations take time linear in its size. */
export class ShortMap<K, V> {
  #keys: K[] = [];
  #values: V[] = [];

  get size(): number {
    return this.#keys.length;
  }

  has(key: K): boolean {
    return this.#keys.includes(key);
  }

  get(key: K): V | undefined {
    const index = this.#keys.indexOf(key);
    return index < 0 ? undefined : this.#values[index];
  }

  set(key: K, value: V): void {
    const index = this.#keys.indexOf(key);
    if (index >= 0) {
      this.#values[index] = value;
      return;
    }
    this.#keys.push(key);
    this.#values.push(value);
  }

  delete(key: K): boolean {
    const index = this.#keys.indexOf(key);
    if (index < 0) return false;
    removeAt(this.#keys, index);
    removeAt(this.#values, index);
    return true;
  }

  clear(): void {
    this.#keys = [];
    this.#values = [];
  }

  keys(): readonly K[] {
    return this.#keys.length === 0 ? NONE : this.#keys.slice();
  }

  values(): readonly V[] {
    return this.#values.length === 0 ? NONE : this.#values.slice();
  }
}

/** Unlike `splice`, this allocates nothing. */
function removeAt(items: unknown[], index: number): void {
  for (let at = index + 1; at < items.length; at += 1) items[at - 1] = items[at];
  items.pop();
}
