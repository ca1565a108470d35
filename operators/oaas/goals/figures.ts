// Queries the metrics of all classes from one Prometheus, with 18 queries regardless of the
// number of classes. A rate spans the last minute, or the last two samples if that minute has fewer
// than two.

import type { PrometheusLabel } from "#api/oaas/v1alpha1/index.ts";
import type {
  CallFigures,
  ClassFigures,
  MethodRuns,
  PartitionFigures,
  PodFigures,
  Runs,
  RunWindow,
} from "#controllers/class-runtime/plan/goals/figures.ts";
import { RUN_WINDOWS } from "#controllers/class-runtime/plan/goals/figures.ts";

import type { Query, Sample } from "./prometheus.ts";

/**
 * The result of one round of queries. `calls` is keyed by namespace and class, then by binding;
 * `runs` too; `partitions` likewise, then by partition; `pods` by namespace, then by pod name.
 */
export interface Snapshot {
  readonly atMs: number;
  /** The longest scrape interval of the counters of calls; undefined while there are no calls. */
  readonly scrapeMs: number | undefined;
  readonly calls: ReadonlyMap<string, ReadonlyMap<string, CallFigures>>;
  readonly runs: ReadonlyMap<string, ReadonlyMap<string, MethodRuns>>;
  readonly pods: ReadonlyMap<string, ReadonlyMap<string, PodFigures>>;
  readonly partitions: ReadonlyMap<string, ReadonlyMap<number, PartitionFigures>>;
}

/**
 * PromQL for the per-second rate of a counter. The `and` drops series that have ended, whose last
 * `irate` would otherwise be reported for five more minutes.
 */
const rate = (series: string): string =>
  `(rate(${series}[1m]) or (irate(${series}[5m]) and ${series}))`;
/** PromQL for the increase of a counter in a window, or else between its last two samples. */
const increase = (series: string, window: RunWindow): string =>
  `(increase(${series}[${RUN_WINDOWS[window]}s]) or (idelta(${series}[5m]) > 0 and ${series}))`;
/** The increase between the last two samples, divided by their rate, is the scrape interval. */
const interval = (series: string): string => `idelta(${series}[5m]) / (irate(${series}[5m]) > 0)`;
// Prometheus renames our label `namespace` to `exported_namespace` if the target has one too.
const CALL_LABELS = "namespace, exported_namespace, class, function";
const PARTITION_LABELS = "namespace, exported_namespace, class, partition";
const POD_LABELS = "namespace, exported_namespace, pod";
const OUR_CONTAINERS = 'container=~"function|odgm"';

type Figure =
  | "calls"
  | RunWindow
  | "runSeconds"
  | "background"
  | "delay"
  | "slow"
  | "shed"
  | "recentShed"
  | "latency"
  | "inFlight"
  | "recentCalls"
  | "scrape"
  | "cpu"
  | "memory"
  | "partitionCalls"
  | "sameObjectCalls";
type Answers = Readonly<Record<Figure, readonly Sample[]>>;

function queriesOf(cluster: PrometheusLabel | undefined): Readonly<Record<Figure, string>> {
  // JSON.stringify quotes the label value, because PromQL accepts JSON's string escapes.
  const own = cluster === undefined ? [] : [`${cluster.name}=${JSON.stringify(cluster.value)}`];
  const series = (name: string, ...matchers: readonly string[]): string =>
    `${name}{${[...matchers, ...own].join()}}`;
  const calls = series("oaas_function_calls_total");
  const shed = series("oaas_function_shed_total");
  const cpu = series("container_cpu_usage_seconds_total", OUR_CONTAINERS);
  const memory = series("container_memory_working_set_bytes", OUR_CONTAINERS);
  const byPartition = (name: string): string =>
    `sum by (${PARTITION_LABELS}) ${rate(series(name))}`;
  const runs = "oaas_function_runs_total";
  const byRevision = (name: string, window: RunWindow): string =>
    `sum by (${CALL_LABELS}, revision, outcome) ${increase(series(name), window)} > 0`;
  return {
    latest: byRevision(runs, "latest"),
    short: byRevision(runs, "short"),
    long: byRevision(runs, "long"),
    runSeconds: byRevision("oaas_function_run_seconds_total", "latest"),
    background: `sum by (${CALL_LABELS}) ${rate(series(runs, 'kind="stored"', 'outcome="ok"'))}`,
    delay: `1000 * max by (${CALL_LABELS}) (${series("oaas_background_delay_seconds")})`,
    calls: `sum by (${CALL_LABELS}, outcome) ${rate(calls)}`,
    slow: `sum by (${CALL_LABELS}) ${rate(series("oaas_function_over_goal_total"))}`,
    shed: `sum by (${CALL_LABELS}) ${rate(shed)} > 0`,
    recentShed: `sum by (${CALL_LABELS}) (increase(${shed}[5m])) > 0`,
    latency:
      "1000 * histogram_quantile(0.95, " +
      `sum by (${CALL_LABELS}, le) ${rate(series("oaas_function_duration_seconds_bucket"))})`,
    inFlight: `sum by (${CALL_LABELS}) (${series("oaas_function_in_flight")})`,
    recentCalls: `sum by (${CALL_LABELS}, outcome) (increase(${calls}[5m]))`,
    scrape: `max(${interval(calls)} or ${interval(series(runs))})`,
    cpu: `1000 * sum by (${POD_LABELS}) ${rate(cpu)}`,
    memory: `sum by (${POD_LABELS}) (${memory})`,
    partitionCalls: byPartition("oaas_partition_calls_total"),
    sameObjectCalls: byPartition("oaas_partition_same_object_calls_total"),
  };
}

/**
 * Runs all queries in parallel, limited to series with the label `cluster` if that is given.
 * Rejects with the error of the first query that fails.
 */
export async function takeSnapshot(
  query: Query,
  atMs: number,
  signal: AbortSignal,
  cluster?: PrometheusLabel,
): Promise<Snapshot> {
  const samples = await Promise.all(
    Object.entries(queriesOf(cluster)).map(
      async ([name, expression]) => [name, await query(expression, signal)] as const,
    ),
  );
  return snapshotOf(Object.fromEntries(samples) as Answers, atMs); // There is one entry per query.
}

/** Groups the samples of all queries by class and binding, by partition, and by pod. */
export function snapshotOf(answers: Answers, atMs: number): Snapshot {
  const calls = new Map<string, Map<string, CallFigures>>();
  const addCall = (sample: Sample, figures: CallFigures): void => {
    const { class: cls = "", function: name = "" } = sample.labels;
    merge(calls, classKey(namespaceOf(sample), cls), name, figures);
  };
  for (const sample of answers.calls)
    addCall(sample, { [keyOfOutcome(sample)]: nonNegative(sample) });
  for (const sample of answers.slow) addCall(sample, { slowRps: nonNegative(sample) });
  for (const sample of answers.latency) addCall(sample, { latencyMs: nonNegative(sample) });
  for (const sample of answers.inFlight) addCall(sample, { inFlight: nonNegative(sample) });
  for (const sample of answers.background) addCall(sample, { backgroundRps: nonNegative(sample) });
  for (const sample of answers.delay) addCall(sample, { backgroundDelayMs: nonNegative(sample) });
  for (const [sample, figures] of availabilities(answers.recentCalls)) addCall(sample, figures);
  for (const sample of answers.shed) addCall(sample, { shedRps: sample.value });
  for (const sample of answers.recentShed) {
    const { class: cls = "", function: name = "" } = sample.labels;
    addCall(sample, withShed(calls.get(classKey(namespaceOf(sample), cls))?.get(name), sample));
  }
  const pods = new Map<string, Map<string, PodFigures>>();
  const addPod = (sample: Sample, figures: PodFigures): void =>
    merge(pods, namespaceOf(sample), sample.labels["pod"] ?? "", figures);
  for (const sample of answers.cpu) addPod(sample, { cpuMillicores: nonNegative(sample) });
  for (const sample of answers.memory) addPod(sample, { memoryBytes: nonNegative(sample) });
  const partitions = new Map<string, Map<number, PartitionFigures>>();
  const addPartition = (sample: Sample, figures: PartitionFigures): void => {
    const { class: cls = "", partition } = sample.labels;
    merge(partitions, classKey(namespaceOf(sample), cls), Number(partition), figures);
  };
  for (const sample of answers.partitionCalls) addPartition(sample, { rps: nonNegative(sample) });
  for (const sample of answers.sameObjectCalls)
    addPartition(sample, { sameObjectRps: nonNegative(sample) });
  const [scrapeMs] = answers.scrape.map((sample) => Math.round(nonNegative(sample) * 1000));
  return { atMs, scrapeMs, calls, runs: runsOf(answers), pods, partitions };
}

/** The availability if the shed calls count as failures. Gateways count only some of them. */
function withShed(seen: CallFigures | undefined, { value: shed }: Sample): CallFigures {
  const { calls: counted = 0, failures: failed = 0 } = seen ?? {};
  const failures = Math.max(failed, shed);
  const calls = counted + failures - failed;
  return { calls, failures, availability: 1 - failures / calls };
}

function runsOf(answers: Answers): Snapshot["runs"] {
  const all = new Map<string, Map<string, MethodRuns>>();
  const add = (sample: Sample, window: RunWindow, figure: keyof Runs): void => {
    const { class: cls = "", function: name = "", revision = "" } = sample.labels;
    const key = classKey(namespaceOf(sample), cls);
    const revisions = new Map(all.get(key)?.get(name)?.[window]);
    const runs = revisions.get(revision) ?? { ok: 0, failed: 0, seconds: 0 };
    // Gateways and data pods can differ in their target's `namespace`, and then give two samples.
    revisions.set(revision, { ...runs, [figure]: runs[figure] + sample.value });
    merge(all, key, name, { [window]: revisions });
  };
  for (const window of ["latest", "short", "long"] as const) {
    for (const sample of answers[window])
      add(sample, window, sample.labels["outcome"] === "ok" ? "ok" : "failed");
  }
  for (const sample of answers.runSeconds) add(sample, "latest", "seconds");
  return all;
}

/** Extracts the metrics of one class. Its `calls` are empty if Prometheus has no series for it. */
export function figuresOf(
  { atMs, scrapeMs, calls, runs, pods, partitions }: Snapshot,
  of: { readonly namespace: string; readonly class: string },
): ClassFigures {
  return {
    atMs,
    scrapeMs,
    calls: calls.get(classKey(of.namespace, of.class)) ?? new Map(),
    runs: runs.get(classKey(of.namespace, of.class)) ?? new Map(),
    pods: pods.get(of.namespace) ?? new Map(),
    partitions: partitions.get(classKey(of.namespace, of.class)) ?? new Map(),
  };
}

function classKey(namespace: string, cls: string): string {
  return `${namespace}/${cls}`;
}

function namespaceOf({ labels }: Sample): string {
  return labels["exported_namespace"] ?? labels["namespace"] ?? "";
}

function keyOfOutcome({ labels }: Sample): "okRps" | "refusedRps" | "failedRps" {
  if (labels["outcome"] === "ok") return "okRps";
  return labels["outcome"] === "function_error" ? "refusedRps" : "failedRps";
}

/** Clamps a sample at zero: Prometheus's extrapolation can give slightly negative values. */
function nonNegative({ value }: Sample): number {
  return Math.max(0, value);
}

function merge<K, T extends object>(
  all: Map<string, Map<K, T>>,
  group: string,
  name: K,
  figures: T,
): void {
  const found = all.get(group) ?? new Map<K, T>();
  all.set(group, found);
  found.set(name, { ...found.get(name), ...figures });
}

/** Computes the failure count and availability of each binding called in the last five minutes. */
function availabilities(
  recentCalls: readonly Sample[],
): readonly (readonly [Sample, CallFigures])[] {
  const totals = new Map<string, { sample: Sample; calls: number; failures: number }>();
  for (const sample of recentCalls) {
    const { class: cls = "", function: name = "" } = sample.labels;
    const key = `${namespaceOf(sample)}/${cls}/${name}`;
    const total = totals.get(key) ?? { sample, calls: 0, failures: 0 };
    total.calls += nonNegative(sample);
    if (keyOfOutcome(sample) === "failedRps") total.failures += nonNegative(sample);
    totals.set(key, total);
  }
  return [...totals.values()].flatMap(({ sample, calls, failures }) =>
    calls === 0 ? [] : [[sample, { calls, failures, availability: 1 - failures / calls }] as const],
  );
}
