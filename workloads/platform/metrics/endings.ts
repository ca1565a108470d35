import type { Registry } from "prom-client";

import { LazyMap } from "./lazy-map.ts";
import { Counts, Timings, type Count, type Labels, type Timing } from "./series.ts";

/** Name and help of a metric. */
interface Named {
  readonly name: string;
  readonly help: string;
}

/**
 * Metrics for operations that end thousands of times a second: a counter by outcome, and a
 * histogram of durations.
 */
export class Endings {
  readonly #counts: Counts;
  readonly #seconds: Timings;
  readonly #how: string;

  constructor(about: {
    readonly counter: Named;
    readonly histogram: Named;
    /** The label names that the counter and the histogram share. */
    readonly labels: readonly string[];
    /** The name of the counter's label that holds the outcome. */
    readonly how: string;
    /** The upper bounds of the histogram's buckets, in seconds. */
    readonly buckets: readonly number[];
    readonly registry: Registry;
  }) {
    const { counter, histogram, labels, how, registry } = about;
    const registers = [registry];
    this.#counts = new Counts({ ...counter, labelNames: [...labels, how], registers });
    const buckets = [...about.buckets];
    this.#seconds = new Timings({ ...histogram, labelNames: [...labels], buckets, registers });
    this.#how = how;
  }

  /** Returns the series with these labels. Callers look it up once and keep it. */
  of(labels: Labels): Ending {
    const count = (how: number): Count => this.#counts.of({ ...labels, [this.#how]: how });
    return new Ending(new LazyMap(count), this.#seconds.of(labels));
  }
}

/** The series that share all labels except the outcome. */
export class Ending {
  readonly #counts: LazyMap<number, Count>;
  readonly #seconds: Timing;

  constructor(counts: LazyMap<number, Count>, seconds: Timing) {
    this.#counts = counts;
    this.#seconds = seconds;
  }

  /** Records one operation with its outcome and duration. */
  add(how: number, seconds: number): void {
    this.#counts.get(how).added += 1;
    this.#seconds.observe(seconds);
  }
}
