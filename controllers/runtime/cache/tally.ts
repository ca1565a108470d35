// Sums over all cached objects of a kind, updated with each change. A pass that needs a total
// therefore does not have to list every object.

import type { Tally } from "../controller/types.ts";
import type { Live } from "../kinds/kind.ts";

/** The running sums of one {@link Tally}. A key whose sum is 0 is absent. */
export class RunningSums {
  readonly sums = new Map<string, number>();
  readonly #amounts: Tally["amounts"];

  constructor(amounts: Tally["amounts"]) {
    this.#amounts = amounts;
  }

  /** Adds the amounts of an object, or with `sign` -1 subtracts them. */
  count(object: Live, sign: 1 | -1): void {
    for (const [key, amount] of this.#amounts(object)) {
      const sum = (this.sums.get(key) ?? 0) + sign * amount;
      if (sum === 0) this.sums.delete(key);
      else this.sums.set(key, sum);
    }
  }
}
