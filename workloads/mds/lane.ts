// A priority queue of volumes with a limit on the work that runs at a time. It holds only volume
// ids, and no operation depends on the number of volumes that wait.

/** Volumes start by ascending rank, and within a rank in the order of their arrival. */
export class Lane {
  readonly #capacity: number;
  /** The waiting volumes of each rank. No set is empty. */
  readonly #waiting = new Map<number, Set<string>>();
  /** The rank of each waiting volume. */
  readonly #ranks = new Map<string, number>();
  /** The weight of each running volume. Their sum never exceeds the capacity. */
  readonly #running = new Map<string, number>();

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** The lowest rank of a waiting volume; Infinity if none waits. */
  get nextRank(): number {
    return Math.min(...this.#waiting.keys());
  }

  /** The volume whose turn is next. */
  next(): string | undefined {
    return this.#waiting.get(this.nextRank)?.values().next().value;
  }

  /** Queues a volume. One that already waits with this rank keeps its position. */
  add(id: string, rank: number): void {
    if (this.#ranks.get(id) === rank) return;
    this.remove(id);
    this.#ranks.set(id, rank);
    this.#waiting.set(rank, (this.#waiting.get(rank) ?? new Set<string>()).add(id));
  }

  /** Takes a volume out of the queue if it waits. */
  remove(id: string): void {
    const rank = this.#ranks.get(id);
    if (rank === undefined) return;
    this.#ranks.delete(id);
    const peers = this.#waiting.get(rank);
    peers?.delete(id);
    if (peers?.size === 0) this.#waiting.delete(rank);
  }

  /** Marks a waiting volume as running. Returns false and keeps it waiting if it does not fit. */
  start(id: string, weight: number): boolean {
    const used = [...this.#running.values()].reduce((sum, one) => sum + one, 0);
    if (used + weight > this.#capacity) return false;
    this.remove(id);
    this.#running.set(id, weight);
    return true;
  }

  /** Frees the capacity of a running volume. */
  finish(id: string): void {
    this.#running.delete(id);
  }
}
