// Hands the results of steps to the method in the order of their completion numbers, so that a race
// has the same winner in every attempt. Each result gets a turn of the event loop, in which the
// method can ask for a step that has completed earlier than the others that wait.
//
// The timer function is imported, because the fake timers of an author's test replace the global
// one.
import { setImmediate } from "node:timers";

import type { StepFacts } from "#api/workload/oaas/calls/step-records.ts";

interface Result {
  readonly number: number;
  readonly rank: number;
  /** Set when the result is recorded. Until then, results with higher numbers wait. */
  deliver: (() => void) | undefined;
}

/** The results of one attempt that wait for their turn. */
export class Delivery {
  /** Sorted by number, then by rank, and then by arrival. */
  readonly #results: Result[] = [];
  readonly #holdOf: (number: number) => Promise<unknown> | undefined;
  #isScheduled = false;

  /**
   * `holdOf` returns a promise that a result must wait for, such as a read after which the method
   * may ask for an earlier result. That promise must not reject.
   */
  constructor(holdOf: (number: number) => Promise<unknown> | undefined) {
    this.#holdOf = holdOf;
  }

  /** Whether a result is about to be delivered. */
  get isBusy(): boolean {
    return this.#isScheduled;
  }

  /** Settles like `recorded`, when all waiting results before it are delivered. */
  async inOrder<T>(place: Pick<StepFacts, "number" | "rank">, recorded: Promise<T>): Promise<T> {
    const { number = 0, rank = 0 } = place;
    const result: Result = { number, rank, deliver: undefined };
    const at = this.#results.findLastIndex((other) =>
      other.number === number ? other.rank <= rank : other.number < number,
    );
    this.#results.splice(at + 1, 0, result);
    try {
      return await recorded;
    } finally {
      await new Promise<void>((resolve) => {
        result.deliver = resolve;
        this.#schedule();
      });
    }
  }

  #schedule(): void {
    if (this.#isScheduled || this.#results[0]?.deliver === undefined) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      const [first] = this.#results;
      if (first?.deliver === undefined) return;
      const hold = this.#holdOf(first.number);
      if (hold === undefined) {
        this.#results.shift()?.deliver?.();
        this.#schedule();
      } else void hold.then(() => this.#schedule());
    });
  }
}
