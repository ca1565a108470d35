// What was measured of a class, and the figures of one function in it. An absent figure is unknown:
// nothing here ever becomes zero because it is missing.

/** Calls of one binding, or data calls, per second over the last minute. */
export interface CallFigures {
  /** Calls that succeeded. */
  readonly okRps?: number;
  /** Calls that their function refused: the caller's own fault. */
  readonly refusedRps?: number;
  /** Calls that failed in the system: no answer, no room, no time. */
  readonly failedRps?: number;
  /** Calls that took longer than the latency goal, failed ones included. */
  readonly slowRps?: number;
  /** 95th percentile of the successful calls. */
  readonly latencyMs?: number;
  /** Calls under way. */
  readonly inFlight?: number;
  /** Share of calls of the last five minutes that did not fail in the system. */
  readonly availability?: number;
  /** Calls of the last five minutes that failed in the system. */
  readonly failures?: number;
}

/** One pod. */
export interface PodFigures {
  readonly cpuMillicores?: number;
  readonly memoryBytes?: number;
}

/** Everything that was measured of one class at one moment. */
export interface ClassFigures {
  readonly atMs: number;
  /** Time between two scrapes; absent if unknown. */
  readonly scrapeMs?: number | undefined;
  /** By binding; "" for calls of its objects. */
  readonly calls: ReadonlyMap<string, CallFigures>;
  /** By name of the pod. */
  readonly pods: ReadonlyMap<string, PodFigures>;
}

/** What a pass gets to know of measurements. */
export interface Measured {
  /** Address of the Prometheus; undefined: none is named. */
  readonly source: string | undefined;
  /** Why the last attempt failed. */
  readonly problem: string | undefined;
  /** The last figures that were had, however old. */
  readonly figures: ClassFigures | undefined;
}

/** Figures count as unknown once they are older: three missed measurements. */
export const FIGURES_MS_MAX = 60_000;

/**
 * How much longer than a minute an event stays in the figures. With rare scrapes a rate covers the
 * last two samples, and the older of them is up to two intervals old.
 */
export function lagOf(figures: Pick<ClassFigures, "scrapeMs"> | undefined): number {
  return Math.max(0, 2 * (figures?.scrapeMs ?? 0) - 60_000);
}

/** The figures, if they are fresh. */
export function freshFigures(measured: Measured | undefined, nowMs: number) {
  const figures = measured?.figures;
  return figures !== undefined && nowMs - figures.atMs <= FIGURES_MS_MAX ? figures : undefined;
}

/** The calls of a function: those of all its bindings. */
export function sumCalls(parts: readonly CallFigures[]): CallFigures {
  const [first, ...others] = parts;
  if (first === undefined || others.length === 0) return first ?? {};
  return {
    ...total(parts, "okRps"),
    ...total(parts, "refusedRps"),
    ...total(parts, "failedRps"),
    ...total(parts, "slowRps"),
    ...total(parts, "inFlight"),
    ...total(parts, "failures"),
    ...worst(parts, "latencyMs", Math.max),
    ...worst(parts, "availability", Math.min),
  };
}

function total(parts: readonly CallFigures[], key: keyof CallFigures): CallFigures {
  const known = parts.flatMap((part) => part[key] ?? []);
  return known.length === 0 ? {} : { [key]: known.reduce((sum, one) => sum + one, 0) };
}

function worst(
  parts: readonly CallFigures[],
  key: keyof CallFigures,
  pick: (...values: number[]) => number,
): CallFigures {
  const known = parts.flatMap((part) => part[key] ?? []);
  return known.length === 0 ? {} : { [key]: pick(...known) };
}

/** The sum over these pods; a figure that one of them lacks is unknown. */
export function sumPods(
  names: readonly string[],
  pods: ReadonlyMap<string, PodFigures>,
): PodFigures {
  const sumOf = (key: keyof PodFigures): PodFigures => {
    const known = names.flatMap((name) => pods.get(name)?.[key] ?? []);
    if (known.length === 0 || known.length < names.length) return {};
    return { [key]: known.reduce((sum, one) => sum + one, 0) };
  };
  return { ...sumOf("cpuMillicores"), ...sumOf("memoryBytes") };
}
