// The report format: one JSON object per figure, with the environment in which it was measured.

/** One measured figure in the report. */
export interface Line {
  /** The figure's name, as `<benchmark>.<part>.<figure>`. */
  readonly bench: string;
  /** The parameters of the measurement: shard, replicas, bytes of a value, and so on. */
  readonly of?: Readonly<Record<string, string | number>>;
  readonly value: number;
  readonly unit: string;
  /** The median over all pairs of our figure divided by the reference's. */
  readonly ratio?: number;
  /** The smallest and the largest of the ratios. */
  readonly ratioSpread?: readonly [number, number];
  readonly target?: string;
  /** Whether the figure meets its target. Set only if it has a target. */
  readonly ok?: boolean;
  readonly versions: Readonly<Record<string, string>>;
}

/** The requirement that a figure must meet. */
export interface Target {
  readonly text: string;
  ok(figure: { readonly value: number; readonly ratio?: number }): boolean;
}

/** A target that requires a value below `limit`, in the unit of the figure. */
export function below(limit: number, unit: string): Target {
  return { text: `< ${limit} ${unit}`, ok: ({ value }) => value < limit };
}

/** A target that requires at least `factor` times the reference figure. */
export function atLeastTimes(factor: number): Target {
  const ok = ({ ratio }: { readonly ratio?: number }): boolean =>
    ratio !== undefined && ratio >= factor;
  return { text: `>= ${factor.toFixed(1)}x`, ok };
}

/** A target that requires less than `factor` times the reference figure. */
export function belowTimes(factor: number): Target {
  return { text: `< ${factor.toFixed(1)}x`, ok: ({ ratio = Infinity }) => ratio < factor };
}

/** A target that requires exactly this value. */
export function exactly(wanted: number): Target {
  return { text: `= ${wanted}`, ok: ({ value }) => value === wanted };
}

/** Prints result lines, and tracks whether every target was met. */
export class Reporter {
  readonly #name: string;
  readonly #write: (text: string) => void;
  readonly #versions: Readonly<Record<string, string>>;
  #missed = 0;

  constructor(options: {
    /** The benchmark; "odgm" by default. */
    readonly name?: string;
    readonly write: (text: string) => void;
    readonly versions: Readonly<Record<string, string>>;
  }) {
    this.#name = options.name ?? "odgm";
    this.#write = options.write;
    this.#versions = options.versions;
  }

  /** Targets that were missed so far. */
  get missed(): number {
    return this.#missed;
  }

  /** Reports one figure. A value that is not a number misses every target. */
  tell(
    figure: Pick<Line, "bench" | "of" | "value" | "unit"> & {
      /** Our figure divided by the reference, for each pair of neighbouring runs. */
      readonly ratios?: readonly number[];
      readonly target?: Target | undefined;
    },
  ): void {
    const { ratios = [], target, value, of } = figure;
    const ratio = ratios.length === 0 ? undefined : median(ratios);
    const ok = target?.ok({ value, ...(ratio === undefined ? {} : { ratio }) });
    if (ok === false) this.#missed += 1;
    const line: Line = {
      bench: `${this.#name}.${figure.bench}`,
      ...(of === undefined ? {} : { of }),
      value: rounded(value),
      unit: figure.unit,
      ...(ratio === undefined
        ? {}
        : {
            ratio: rounded(ratio),
            ratioSpread: [rounded(Math.min(...ratios)), rounded(Math.max(...ratios))],
          }),
      ...(target === undefined || ok === undefined ? {} : { target: target.text, ok }),
      versions: this.#versions,
    };
    this.#write(JSON.stringify(line));
  }
}

/** Returns the median of a list, or NaN if it is empty. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  const upper = sorted[half] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[half - 1] ?? Number.NaN)) / 2;
}

/**
 * The longest time without an acknowledged write that ends after the leader was killed, in the unit
 * of its arguments; undefined while nothing has been acknowledged since. The outage begins at the
 * preceding acknowledgement, so it is never shorter than the time from the kill to the next one.
 */
export function outage(acknowledgedAt: readonly number[], killedAt: number): number | undefined {
  let longest: number | undefined;
  for (const [at, time] of acknowledgedAt.entries()) {
    if (time <= killedAt) continue;
    const gap = time - (acknowledgedAt[at - 1] ?? killedAt);
    if (longest === undefined || gap > longest) longest = gap;
  }
  return longest;
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}
