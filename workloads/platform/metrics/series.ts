// Counters and histograms for events that occur thousands of times a second. prom-client looks up
// the labels for every value, which costs more than the counted work. Here the caller looks up a
// series once and keeps it. The output at a scrape is the same as prom-client's.
import type {
  CounterConfiguration,
  Histogram,
  HistogramConfiguration,
  Registry,
} from "prom-client";
import { Counter } from "prom-client";

/** Values of labels by name. */
export type Labels = Readonly<Record<string, string | number>>;

/** One series of a counter; the caller adds to it. */
export interface Count {
  /** The count since the last scrape. */
  added: number;
}

/** A counter whose series are kept by the caller. */
export class Counts {
  readonly #series: { readonly labels: Labels; added: number }[] = [];

  constructor(config: Omit<CounterConfiguration<string>, "collect">) {
    const series = this.#series;
    new Counter({
      ...config,
      collect() {
        for (const one of series) {
          if (one.added > 0) this.inc(one.labels, one.added);
          one.added = 0;
        }
      },
    });
  }

  /** Creates a series. Call it only once for the same labels. */
  of(labels: Labels): Count {
    const count = { labels, added: 0 };
    this.#series.push(count);
    return count;
  }
}

/** One series of a histogram. */
export class Timing {
  readonly labels: Labels;
  readonly #bounds: readonly number[];
  /** The count of each bucket, not cumulative. The last one counts values above all bounds. */
  readonly #counts: number[];
  #sum = 0;

  constructor(labels: Labels, bounds: readonly number[]) {
    this.labels = labels;
    this.#bounds = bounds;
    this.#counts = Array.from({ length: bounds.length + 1 }, () => 0);
  }

  /** Adds a value. */
  observe(value: number): void {
    const bounds = this.#bounds;
    let at = 0;
    while (at < bounds.length && value > (bounds[at] ?? 0)) at += 1;
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    this.#sum += value;
  }

  /** The lines for a scrape: cumulative buckets, the sum and the count. */
  lines(name: string): readonly Line[] {
    const { labels } = this;
    const bounds = [...this.#bounds, "+Inf"];
    let count = 0;
    const buckets = this.#counts.map((value, at) => {
      count += value;
      return {
        metricName: `${name}_bucket`,
        labels: { le: bounds[at] ?? "+Inf", ...labels },
        value: count,
      };
    });
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.#sum },
      { metricName: `${name}_count`, labels, value: count },
    ];
  }
}

/** One line of a metric. */
export interface Line {
  /** The line's name, if it differs from the metric's. */
  readonly metricName?: string;
  readonly labels: Labels;
  readonly value: number;
}

/** Adds a metric whose lines are asked for at a scrape. */
export function addMeasured(
  registry: Pick<Registry, "registerMetric">,
  about: { readonly name: string; readonly help: string; readonly type: string },
  lines: () => readonly Line[],
): void {
  const get = () => Promise.resolve({ ...about, values: lines(), aggregator: "sum" });
  // The cast is safe, because a registry uses only these members at a scrape.
  registry.registerMetric({ ...about, get } as unknown as Histogram);
}

/** A histogram whose series are kept by the caller. */
export class Timings {
  readonly #bounds: readonly number[];
  readonly #series: Timing[] = [];

  constructor(config: Omit<HistogramConfiguration<string>, "collect" | "enableExemplars">) {
    const { name, help, buckets = [], registers = [] } = config;
    this.#bounds = buckets;
    for (const registry of registers) {
      addMeasured(registry, { name, help, type: "histogram" }, () =>
        this.#series.flatMap((one) => one.lines(name)),
      );
    }
  }

  /** Creates a series. Call it only once for the same labels. */
  of(labels: Labels): Timing {
    const timing = new Timing(labels, this.#bounds);
    this.#series.push(timing);
    return timing;
  }
}
