interface Written {
  readonly value: number;
  readonly beganAtMs: number;
  /** Infinity: it has failed or has no answer, and may take effect at any time, or never. */
  endedAtMs: number;
}

/**
 * What users have written and read, block by block, and whether the reads were right: each returns
 * the last acknowledged write or a later one.
 *
 * Value 0 is a block of zeros.
 */
export class History {
  readonly #blocks = new Map<number, Written[]>();

  /** A write begins; call what is returned once it is acknowledged. */
  begin(block: number, value: number, nowMs: number): (endedAtMs: number) => void {
    const written: Written = { value, beganAtMs: nowMs, endedAtMs: Infinity };
    const list = this.#blocks.get(block);
    if (list === undefined) this.#blocks.set(block, [written]);
    else list.push(written);
    return (endedAtMs) => (written.endedAtMs = endedAtMs);
  }

  /** Why a read that began then may not have returned this value; undefined: it may. */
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
