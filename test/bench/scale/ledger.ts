// What the counters of the called objects must be. Each counter has a range: `low` counts the calls
// that were acknowledged, and `high` also those whose outcome is unknown. A value below the range
// is a lost write, and one above it a repeated write.

/** Calls go to at most this many objects. */
const COUNTERS_MAX = 10_000;
const EXAMPLES_MAX = 10;

/** The ranges of all counters, by their index. */
export interface Ranges {
  readonly low: readonly number[];
  readonly high: readonly number[];
}

/** Counts wrong data, and keeps the first descriptions. */
export class Faults {
  count = 0;
  readonly examples: string[] = [];

  add(description: string): void {
    this.count += 1;
    if (this.examples.length < EXAMPLES_MAX) this.examples.push(description);
  }
}

/** The called objects are spread evenly over the upper half of the objects, which never expires. */
export class Ledger {
  readonly size: number;
  readonly #first: number;
  readonly #step: number;
  #low: number[];
  #high: number[];

  constructor(objects: number, ranges?: Ranges) {
    this.#first = Math.floor(objects / 2);
    this.size = Math.min(COUNTERS_MAX, objects - this.#first);
    // With an odd step, some of the called objects have an alarm and others have none.
    const widest = Math.floor((objects - this.#first) / this.size);
    this.#step = widest % 2 === 0 ? widest - 1 : widest;
    this.#low = ranges?.low.slice() ?? new Array<number>(this.size).fill(0);
    this.#high = ranges?.high.slice() ?? new Array<number>(this.size).fill(0);
  }

  /** Returns a copy of the counters' ranges. */
  get ranges(): Ranges {
    return { low: this.#low.slice(), high: this.#high.slice() };
  }

  set ranges({ low, high }: Ranges) {
    this.#low = low.slice();
    this.#high = high.slice();
  }

  /** The number of the object that has this counter. */
  objectAt(index: number): number {
    return this.#first + index * this.#step;
  }

  /** Records that a call is about to be sent. An object has one call at a time. */
  begin(index: number): void {
    this.#high[index] = (this.#high[index] ?? 0) + 1;
  }

  /** Records the answer of that call, which is the new value of the counter. */
  acknowledge(index: number, value: number, faults: Faults): void {
    this.#low[index] = (this.#low[index] ?? 0) + 1;
    this.observe(this.objectAt(index), value, faults);
  }

  /**
   * Checks the counter of any object that has no call in flight. Later checks expect this value.
   */
  observe(object: number, value: number, faults: Faults): void {
    const index = (object - this.#first) / this.#step;
    const [low, high] = [this.#low[index] ?? 0, this.#high[index] ?? 0];
    if (!(value >= low && value <= high)) {
      const wanted = low === high ? `${low}` : `${low} to ${high}`;
      const kind = value > high ? "repeated" : "lost";
      faults.add(`${kind} write: object ${object} counts ${value}, not ${wanted}`);
    }
    if (index in this.#low) [this.#low[index], this.#high[index]] = [value, value];
  }
}
