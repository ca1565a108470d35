/** A write or discard of one block. */
export interface Written {
  readonly value: number;
  readonly beganAtMs: number;
  /**
   * Infinity if the write failed or has no answer. It may then take effect at any time, or never.
   */
  endedAtMs: number;
  /** Set by the user once it was acknowledged as a sync write or covered by a flush. */
  isDurable?: boolean;
}

/**
 * Records the users' writes and reads per block, and checks that each read returns the last
 * acknowledged write or a later one. Value 0 is a block of zeros.
 */
export class History {
  readonly #blocks = new Map<number, Written[]>();
  /** Every value that was written to each block, also before a `reset`. */
  readonly #all = new Map<number, number[]>();

  /** A write begins; set its `endedAtMs` once it is acknowledged. */
  begin(block: number, value: number, nowMs: number): Written {
    const written: Written = { value, beganAtMs: nowMs, endedAtMs: Infinity };
    const list = this.#blocks.get(block);
    if (list === undefined) this.#blocks.set(block, [written]);
    else list.push(written);
    if (this.#all.get(block)?.push(value) === undefined) this.#all.set(block, [value]);
    return written;
  }

  /** The numbers of all blocks that a write or discard has named. */
  get blocks(): readonly number[] {
    return [...this.#blocks.keys()];
  }

  /** When the first write of a value to a block began; -1 for zeros and for unknown values. */
  beganAtMs(block: number, value: number): number {
    const written = this.#blocks.get(block)?.find((one) => one.value === value);
    return value === 0 ? -1 : (written?.beganAtMs ?? -1);
  }

  /**
   * Gives a block these values for all times, as a revert does. Without values, the block may have
   * any value that was written to it.
   */
  reset(block: number, values: readonly number[]): void {
    const known = values.map((value) => ({ value, beganAtMs: 0, endedAtMs: 0, isDurable: true }));
    const any = (this.#all.get(block) ?? []).map((value) => {
      return { value, beganAtMs: 0, endedAtMs: Infinity };
    });
    this.#blocks.set(block, values.length > 0 ? known : any);
  }

  /** Marks all writes that are not durable as uncertain, because no copy is sure to have them. */
  loseUnflushed(): void {
    for (const list of this.#blocks.values()) {
      const sinceMs = list.findLast(({ isDurable }) => isDurable)?.beganAtMs ?? -1;
      for (const one of list) {
        if (one.isDurable !== true && one.endedAtMs >= sinceMs) one.endedAtMs = Infinity;
      }
    }
  }

  /**
   * Returns why a read that began at this time must not return this value, or undefined if it may.
   */
  judge(block: number, value: number, beganAtMs: number): string | undefined {
    const list = this.#blocks.get(block) ?? [];
    const first: Written = { value: 0, beganAtMs: -1, endedAtMs: -1 };
    const all = [first, ...list];
    const candidates = all.filter((one) => one.value === value);
    if (candidates.length === 0) return `block ${block} has ${value}, which was never written`;
    const isRight = candidates.some((one) => {
      const later = all.filter((two) => two !== one && two.beganAtMs > one.endedAtMs);
      return !later.some((two) => two.endedAtMs < beganAtMs);
    });
    if (isRight) return undefined;
    const last = all.filter((two) => two.endedAtMs < beganAtMs).at(-1);
    return `block ${block} has ${value}, although ${last?.value ?? 0} was acknowledged later`;
  }
}
