// A token bucket whose clock is an argument.

/** An amount that refills at a constant rate, up to a maximum. It may be overdrawn. */
export class Allowance {
  readonly #msPerUnit: number;
  readonly #burstMs: number;
  /** When the allowance is back at its maximum. */
  #fullAtMs = -Infinity;

  constructor(perSecond: number, max: number) {
    this.#msPerUnit = 1_000 / perSecond;
    this.#burstMs = max * this.#msPerUnit;
  }

  spend(amount: number, nowMs: number): void {
    this.#fullAtMs = Math.max(this.#fullAtMs, nowMs) + amount * this.#msPerUnit;
  }

  /** Spends one unit if that leaves no debt, and returns whether it has. */
  take(nowMs: number): boolean {
    const isAvailable = this.debtMs(nowMs - this.#msPerUnit) < 1;
    if (isAvailable) this.spend(1, nowMs);
    return isAvailable;
  }

  /** How long it takes until the allowance is no longer overdrawn. */
  debtMs(nowMs: number): number {
    return Math.max(0, this.#fullAtMs - this.#burstMs - nowMs);
  }
}
