// The seeded source of all randomness in a simulation run.
import { assert, type Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";

/** Generates random values from a seed. The same seed gives the same sequence. */
export class Dice {
  readonly rng: Rng;

  constructor(seed: number) {
    this.rng = seededRng(seed);
  }

  /** A random integer from `min` to `max`, inclusive. */
  int(min: number, max: number): number {
    return min + Math.floor(this.rng.next() * (max - min + 1));
  }

  /** Returns true with the given probability. */
  chance(probability: number): boolean {
    return this.rng.next() < probability;
  }

  /** Picks a random element of a non-empty list. */
  pick<T>(list: readonly T[]): T {
    const found = list[this.int(0, list.length - 1)];
    assert(found !== undefined, "pick from an empty list");
    return found;
  }

  /**
   * Picks an item of a non-empty list at random, in proportion to its weight, which defaults to 1.
   */
  weighted<T extends { readonly weight?: number }>(list: readonly T[]): T {
    let left = this.rng.next() * list.reduce((sum, { weight = 1 }) => sum + weight, 0);
    for (const one of list) {
      left -= one.weight ?? 1;
      if (left < 0) return one;
    }
    return this.pick(list);
  }

  /** Creates independent dice, so that one component's draws do not shift another's. */
  fork(): Dice {
    return new Dice(this.int(0, 0x7fffffff));
  }
}
