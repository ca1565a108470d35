import type { ListedInvocation } from "#workloads/core/grid/invocations/index.ts";

import type { DueIndex } from "./due-index.ts";

/**
 * A bounded first-in, first-out list of due calls. A call that finds it full stays only in the
 * store, and so do later ones, which must not overtake it. They are read again once the list is
 * empty.
 */
export class WaitingLine<Call> {
  readonly #calls = new Set<Call>();
  readonly #limit: number;
  /**
   * The earliest due time of a call that found the list full, by index. It is cleared when the last
   * call leaves.
   */
  readonly #missed = new Map<DueIndex, number>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  get first(): Call | undefined {
    const [first] = this.#calls;
    return first;
  }

  get isFull(): boolean {
    return this.#missed.size > 0 || this.#calls.size >= this.#limit;
  }

  /** Records where to resume reading the index after a call has been turned away. */
  turnAway(index: DueIndex, { atMs }: ListedInvocation): void {
    this.#missed.set(index, Math.min(atMs, this.#missed.get(index) ?? atMs));
  }

  add(call: Call): void {
    this.#calls.add(call);
  }

  /** `current` finds the line that has replaced this one, if the owner drops empty lines. */
  delete(call: Call, current: () => WaitingLine<Call> | undefined = () => this): void {
    this.#calls.delete(call);
    if (this.#calls.size > 0) return;
    for (const [index, atMs] of this.#missed) {
      index.refill({ id: "", atMs }, (next) => {
        const line = current();
        if (line?.isFull !== true) return false;
        line.turnAway(index, next);
        return true;
      });
    }
    this.#missed.clear();
  }
}
