/**
 * Remembers which keys have changed since a mark, in bounded memory. It keeps at least the last
 * `capacity` different keys and at most twice as many. For an older mark, every key has changed.
 */
export class RecentKeys<Key> {
  readonly #capacity: number;
  /** The mark of each key's last change. When the newer map is full, it replaces the older one. */
  #newer = new Map<Key, number>();
  #older = new Map<Key, number>();
  /** The marks after which `#newer`, and both maps together, have every change. */
  #newerAfter = 0;
  #knownAfter = 0;
  #mark = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Stands for this moment. It rises with each change. */
  get mark(): number {
    return this.#mark;
  }

  add(key: Key): void {
    if (this.#newer.size >= this.#capacity) {
      [this.#older, this.#newer] = [this.#newer, new Map<Key, number>()];
      [this.#knownAfter, this.#newerAfter] = [this.#newerAfter, this.#mark];
    }
    this.#mark += 1;
    this.#newer.set(key, this.#mark);
  }

  /** Records a change of every key. */
  addAll(): void {
    this.#newer.clear();
    this.#older.clear();
    this.#mark += 1;
    this.#knownAfter = this.#newerAfter = this.#mark;
  }

  hasChanged(key: Key, mark: number): boolean {
    return mark < this.#knownAfter || (this.#newer.get(key) ?? this.#older.get(key) ?? 0) > mark;
  }

  /** The keys that have changed after the mark. A key may be listed twice. */
  since(mark: number): readonly Key[] | "all" {
    if (mark < this.#knownAfter) return "all";
    const keys: Key[] = [];
    for (const map of mark < this.#newerAfter ? [this.#older, this.#newer] : [this.#newer]) {
      for (const [key, at] of map) if (at > mark) keys.push(key);
    }
    return keys;
  }
}
