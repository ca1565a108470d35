// The metrics ("figures") of a class's calls and pods. An absent field means unknown: a missing
// metric is never treated as zero.

/** Metrics of the calls of one binding, or of a class's data calls. Rates span the last minute. */
export interface CallFigures {
  /** Successful calls per second. */
  readonly okRps?: number;
  /** Calls per second that the function answered with an error; they count as served. */
  readonly refusedRps?: number;
  /** Calls per second that ended in a system error, such as a timeout or an unreachable pod. */
  readonly failedRps?: number;
  /** Calls per second that were given up in a queue. `failedRps` has some of them too. */
  readonly shedRps?: number;
  /** Calls per second that took longer than the latency goal, including failed ones. */
  readonly slowRps?: number;
  /** 95th percentile of the latency of successful calls. */
  readonly latencyMs?: number;
  /** Number of calls that have started and not yet ended. */
  readonly inFlight?: number;
  /** Share of the calls of the last five minutes that did not end in a system error. */
  readonly availability?: number;
  /** Number of calls of the last five minutes. */
  readonly calls?: number;
  /** Number of calls of the last five minutes that ended in a system error. */
  readonly failures?: number;
  /** Stored calls per second that ran successfully. */
  readonly backgroundRps?: number;
  /** The longest time that a due stored call has recently waited for its start. */
  readonly backgroundDelayMs?: number;
}

/** The windows over which runs are counted, in seconds. Each spans at least two scrapes. */
export const RUN_WINDOWS = { latest: 30, short: 120, long: 300 } as const;
/** The name of a window. */
export type RunWindow = keyof typeof RUN_WINDOWS;

/** Direct and stored calls that reached a pod. A stored call counts as failed only once. */
export interface Runs {
  readonly ok: number;
  readonly failed: number;
  /** Their summed duration. It is measured for the latest window only, and is 0 otherwise. */
  readonly seconds: number;
}

/** The runs of one binding by window and revision. The revision "" stands for an unknown one. */
export type MethodRuns = { readonly [window in RunWindow]?: ReadonlyMap<string, Runs> };

/** CPU and memory usage of one pod, or the sum over several pods. */
export interface PodFigures {
  readonly cpuMillicores?: number;
  readonly memoryBytes?: number;
}

/** The calls of one partition's objects in the last minute, estimated from a sample. */
export interface PartitionFigures {
  /** Calls per second. */
  readonly rps?: number;
  /** The calls per second whose object was also that of the previous sample. */
  readonly sameObjectRps?: number;
}

/** The metrics of one class, as queried from Prometheus at `atMs`. */
export interface ClassFigures {
  readonly atMs: number;
  /** The longest scrape interval of the counters of calls; absent if unknown. */
  readonly scrapeMs?: number | undefined;
  /** Call metrics by binding name. The key "" holds the reads and writes of the class's objects. */
  readonly calls: ReadonlyMap<string, CallFigures>;
  /** Runs by binding name; a binding without recent runs is missing. */
  readonly runs?: ReadonlyMap<string, MethodRuns>;
  /** Resource usage by pod name. */
  readonly pods: ReadonlyMap<string, PodFigures>;
  /** Calls by partition; a partition without recent calls may be missing. */
  readonly partitions?: ReadonlyMap<number, PartitionFigures>;
}

/** The latest metrics of a class and the state of their source, as a reconcile pass reads them. */
export interface Measured {
  /** URL of the Prometheus; undefined if none is configured. */
  readonly source: string | undefined;
  /** Error message of the last round of queries; undefined if it succeeded. */
  readonly problem: string | undefined;
  /** The result of the last successful queries, however old; see {@link freshFigures}. */
  readonly figures: ClassFigures | undefined;
}

/** Metrics older than this count as unknown. That allows three failed rounds of queries. */
export const FIGURES_MS_MAX = 60_000;

/**
 * How much longer than one minute an event stays in the metrics; zero for scrape intervals up to 30
 * seconds. With longer intervals a rate is computed from the last two samples, and the older one is
 * up to two intervals old.
 */
export function lagOf(figures: Pick<ClassFigures, "scrapeMs"> | undefined): number {
  return Math.max(0, 2 * (figures?.scrapeMs ?? 0) - 60_000);
}

/** Returns the metrics unless they are older than {@link FIGURES_MS_MAX}. */
export function freshFigures(measured: Measured | undefined, nowMs: number) {
  const figures = measured?.figures;
  return figures !== undefined && nowMs - figures.atMs <= FIGURES_MS_MAX ? figures : undefined;
}

/**
 * Combines the metrics of a function's bindings: adds up rates and counts, and takes the worst
 * latency, delay and availability.
 */
export function sumCalls(parts: readonly CallFigures[]): CallFigures {
  const [first, ...others] = parts;
  if (first === undefined || others.length === 0) return first ?? {};
  return {
    ...total(parts, "okRps"),
    ...total(parts, "refusedRps"),
    ...total(parts, "failedRps"),
    ...total(parts, "shedRps"),
    ...total(parts, "slowRps"),
    ...total(parts, "inFlight"),
    ...total(parts, "calls"),
    ...total(parts, "failures"),
    ...total(parts, "backgroundRps"),
    ...worst(parts, "backgroundDelayMs", Math.max),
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

/** Adds up the usage of the named pods. A sum is unknown if one of the pods lacks the metric. */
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
