/** Data, or fields behind data. */
export interface Unsent {
  readonly kind: "data" | "fields";
  readonly bytes: Uint8Array;
  readonly isEnd: boolean;
}

/** Items that were taken are let go of when they are so many, and half of all. */
const TAKEN_MAX = 64;

/**
 * What a stream has to say and the peer does not take yet, in order. Adding and taking cost the
 * same however much waits: a list of a million small messages may.
 */
export class UnsentQueue {
  #items: Unsent[] = [];
  #taken = 0;
  #bytes = 0;

  /** Bytes of everything that waits. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#taken === this.#items.length;
  }

  /** The next one; undefined if there is none. */
  get first(): Unsent | undefined {
    return this.#items[this.#taken];
  }

  add(item: Unsent): void {
    this.#items.push(item);
    this.#bytes += item.bytes.length;
  }

  /** Takes so many bytes off the first one, or all of it. */
  take(bytes: number): void {
    const first = this.first;
    if (first === undefined) return;
    this.#bytes -= bytes;
    if (bytes < first.bytes.length) {
      this.#items[this.#taken] = { ...first, bytes: first.bytes.subarray(bytes) };
      return;
    }
    this.#taken += 1;
    if (this.#taken < TAKEN_MAX || this.#taken * 2 < this.#items.length) return;
    this.#items = this.#items.slice(this.#taken);
    this.#taken = 0;
  }

  clear(): void {
    this.#items = [];
    this.#taken = 0;
    this.#bytes = 0;
  }
}
