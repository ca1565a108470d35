// A budget of memory that clients fill. A full budget never refuses a new claim, because stalled
// clients could then lock out all others. It sheds the most wasteful claims instead, ranked by the
// bytes that their connection holds times the time since their last progress.

/**
 * `stalled` means that the claim has missed its deadline, and `full` that its memory is needed for
 * others.
 */
export type ShedReason = "stalled" | "full";

/** The total memory of one connection's claims. */
export interface Share {
  bytes: number;
}

/**
 * Shedding continues down to this fraction of the budget, so that it does not sort the claims for
 * every new byte.
 */
const LOW_WATER = 7 / 8;

/** The memory that one request or connection holds. It can be used again after a release. */
export class Claim {
  readonly share: Share;
  /** Sweeps of the budget since the last progress. A paused process makes no sweeps. */
  stalledSweeps = 0;
  readonly #budget: Budget;
  readonly #onShed: (reason: ShedReason) => void;
  #bytes = 0;
  #progressAtMs = 0;
  /** Bytes received since the last progress. */
  #receivedBytes = 0;
  #isHeld = false;

  /** `onShed` must free the memory; the claim is already released then. */
  constructor(budget: Budget, share: Share, onShed: (reason: ShedReason) => void) {
    this.#budget = budget;
    this.share = share;
    this.#onShed = onShed;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Claims with a higher cost are shed first. */
  costAt(nowMs: number): number {
    return this.share.bytes * (nowMs - this.#progressAtMs + 1);
  }

  /**
   * Sets the claim's total to `bytes`, after `receivedBytes` more have arrived. This may shed any
   * claim.
   */
  hold(bytes: number, receivedBytes: number): void {
    this.#receivedBytes += receivedBytes;
    if (!this.#isHeld || this.#receivedBytes >= this.#budget.progressBytes) {
      this.#progressAtMs = performance.now();
      this.#receivedBytes = this.stalledSweeps = 0;
    }
    if (!this.#isHeld) this.#budget.claims.add(this);
    this.#isHeld = true;
    this.#resize(bytes);
  }

  /** Releases the claim's memory and ends its deadline. */
  release(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.#budget.claims.delete(this);
    this.#resize(0);
  }

  /** Releases the claim and tells its owner. Does nothing if it was released before. */
  shed(reason: ShedReason): void {
    if (!this.#isHeld) return;
    this.release();
    this.#onShed(reason);
  }

  #resize(bytes: number): void {
    const change = bytes - this.#bytes;
    this.#bytes = bytes;
    this.share.bytes += change;
    this.#budget.add(change);
  }
}

/** Keeps the sum of its claims within `bytesMax`. */
export class Budget {
  bytesMax: number;
  /** A claim has made progress when it has received this much. */
  readonly progressBytes: number;
  /** The claims that hold memory. Each adds and deletes itself. */
  readonly claims = new Set<Claim>();
  #bytes = 0;
  #isShedding = false;

  constructor(bytesMax: number, progressBytes: number) {
    this.bytesMax = bytesMax;
    this.progressBytes = progressBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Changes the total bytes. Called only by {@link Claim}. */
  add(change: number): void {
    this.#bytes += change;
    if (change <= 0 || this.#bytes <= this.bytesMax || this.#isShedding) return;
    this.#isShedding = true;
    const nowMs = performance.now();
    const worstFirst = [...this.claims].sort((a, b) => b.costAt(nowMs) - a.costAt(nowMs));
    for (const claim of worstFirst) {
      if (this.#bytes <= this.bytesMax * LOW_WATER) break;
      if (claim.bytes > 0) claim.shed("full");
    }
    this.#isShedding = false;
  }
}
