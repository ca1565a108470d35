// The last reported leader of each partition. Only a hint: a member that does not lead names the
// leader, so a stale entry costs one more hop.

/** Maximum number of cached leaders. Beyond it, the oldest entry is evicted. */
const PARTITIONS_MAX = 65_536;

/** Addresses of leaders by class and partition. */
export class Leaders {
  readonly #addresses = new Map<string, string>();
  readonly #partitionsMax: number;

  constructor(partitionsMax = PARTITIONS_MAX) {
    this.#partitionsMax = partitionsMax;
  }

  /** The link address of the partition's last known leader. */
  get(cls: string, partition: number): string | undefined {
    if (this.#addresses.size === 0) return undefined;
    return this.#addresses.get(keyOf(cls, partition));
  }

  /** Records the leader, after it has answered as leader or another member has named it. */
  remember(cls: string, partition: number, address: string): void {
    const key = keyOf(cls, partition);
    if (this.#addresses.get(key) === address) return;
    this.#addresses.delete(key);
    this.#addresses.set(key, address);
    if (this.#addresses.size <= this.#partitionsMax) return;
    for (const oldest of this.#addresses.keys()) {
      this.#addresses.delete(oldest);
      return;
    }
  }

  /** Drops the cached leader if it is this address, which was unreachable or is not the leader. */
  forget(cls: string, partition: number, address: string): void {
    const key = keyOf(cls, partition);
    if (this.#addresses.get(key) === address) this.#addresses.delete(key);
  }
}

function keyOf(cls: string, partition: number): string {
  return `${partition}/${cls}`;
}
