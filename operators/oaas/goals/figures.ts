// The figures of all classes of a Prometheus, in a few queries whatever the number of classes. Each
// rate is over the last minute; where that holds fewer than two samples, between the last two.

import type { PrometheusLabel } from "#api/oaas/v1alpha1/index.ts";
import type {
  CallFigures,
  ClassFigures,
  PodFigures,
} from "#controllers/class-runtime/plan/goals/figures.ts";

import type { Query, Sample } from "./prometheus.ts";

/** Figures of everything that a Prometheus knows, by namespace and wire id, and by namespace. */
export interface Snapshot {
  readonly atMs: number;
  /** Time between two scrapes of the gateways; undefined while there are no calls. */
  readonly scrapeMs: number | undefined;
  readonly calls: ReadonlyMap<string, ReadonlyMap<string, CallFigures>>;
  readonly pods: ReadonlyMap<string, ReadonlyMap<string, PodFigures>>;
}

/** `and` leaves out series that have ended, whose last rate would stay for five minutes. */
const rate = (series: string): string =>
  `(rate(${series}[1m]) or (irate(${series}[5m]) and ${series}))`;
// Prometheus renames our label where it gives its targets one of the same name.
const CALL = "namespace, exported_namespace, class, function";
const POD = "namespace, exported_namespace, pod";
const OURS = 'container=~"function|odgm"';

type Figure = "calls" | "slow" | "latency" | "inFlight" | "lately" | "scrape" | "cpu" | "memory";
type Answers = Readonly<Record<Figure, readonly Sample[]>>;

function queriesOf(cluster: PrometheusLabel | undefined): Readonly<Record<Figure, string>> {
  // PromQL reads the escapes of a JSON string.
  const own = cluster === undefined ? [] : [`${cluster.name}=${JSON.stringify(cluster.value)}`];
  const series = (name: string, ...matchers: readonly string[]): string =>
    `${name}{${[...matchers, ...own].join()}}`;
  const calls = series("oaas_function_calls_total");
  return {
    calls: `sum by (${CALL}, outcome) ${rate(calls)}`,
    slow: `sum by (${CALL}) ${rate(series("oaas_function_over_goal_total"))}`,
    latency:
      "1000 * histogram_quantile(0.95, " +
      `sum by (${CALL}, le) ${rate(series("oaas_function_duration_seconds_bucket"))})`,
    inFlight: `sum by (${CALL}) (${series("oaas_function_in_flight")})`,
    lately: `sum by (${CALL}, outcome) (increase(${calls}[5m]))`,
    // The growth between the last two samples, divided by its rate, is the time between them.
    scrape: `max(idelta(${calls}[5m]) / (irate(${calls}[5m]) > 0))`,
    cpu: `1000 * sum by (${POD}) ${rate(series("container_cpu_usage_seconds_total", OURS))}`,
    memory: `sum by (${POD}) (${series("container_memory_working_set_bytes", OURS)})`,
  };
}

/** Asks for everything, of one cluster if given. Throws what the first failing query throws. */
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
  return snapshotOf(Object.fromEntries(samples) as Answers, atMs); // one entry per query
}

/** Puts the answers together. */
export function snapshotOf(answers: Answers, atMs: number): Snapshot {
  const calls = new Map<string, Map<string, CallFigures>>();
  const addCall = (sample: Sample, figures: CallFigures): void => {
    const { class: cls = "", function: name = "" } = sample.labels;
    merge(calls, classKey(namespaceOf(sample), cls), name, figures);
  };
  for (const sample of answers.calls) addCall(sample, { [keyOfOutcome(sample)]: positive(sample) });
  for (const sample of answers.slow) addCall(sample, { slowRps: positive(sample) });
  for (const sample of answers.latency) addCall(sample, { latencyMs: positive(sample) });
  for (const sample of answers.inFlight) addCall(sample, { inFlight: positive(sample) });
  for (const [sample, figures] of availabilities(answers.lately)) addCall(sample, figures);
  const pods = new Map<string, Map<string, PodFigures>>();
  const addPod = (sample: Sample, figures: PodFigures): void =>
    merge(pods, namespaceOf(sample), sample.labels["pod"] ?? "", figures);
  for (const sample of answers.cpu) addPod(sample, { cpuMillicores: positive(sample) });
  for (const sample of answers.memory) addPod(sample, { memoryBytes: positive(sample) });
  const [scrapeMs] = answers.scrape.map((sample) => Math.round(positive(sample) * 1000));
  return { atMs, scrapeMs, calls, pods };
}

/** The figures of one class; undefined if Prometheus knows nothing of it. */
export function figuresOf(
  { atMs, scrapeMs, calls, pods }: Snapshot,
  of: { readonly namespace: string; readonly class: string },
): ClassFigures {
  return {
    atMs,
    scrapeMs,
    calls: calls.get(classKey(of.namespace, of.class)) ?? new Map(),
    pods: pods.get(of.namespace) ?? new Map(),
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

/** No figure of ours can be negative; extrapolation may round below zero. */
function positive({ value }: Sample): number {
  return Math.max(0, value);
}

function merge<T extends object>(
  all: Map<string, Map<string, T>>,
  group: string,
  name: string,
  figures: T,
): void {
  const found = all.get(group) ?? new Map<string, T>();
  all.set(group, found);
  found.set(name, { ...found.get(name), ...figures });
}

/** Failures and their share for each function that was called at all. */
function availabilities(lately: readonly Sample[]): readonly (readonly [Sample, CallFigures])[] {
  const totals = new Map<string, { sample: Sample; calls: number; failures: number }>();
  for (const sample of lately) {
    const { class: cls = "", function: name = "" } = sample.labels;
    const key = `${namespaceOf(sample)}/${cls}/${name}`;
    const total = totals.get(key) ?? { sample, calls: 0, failures: 0 };
    total.calls += positive(sample);
    if (keyOfOutcome(sample) === "failedRps") total.failures += positive(sample);
    totals.set(key, total);
  }
  return [...totals.values()].flatMap(({ sample, calls, failures }) =>
    calls === 0 ? [] : [[sample, { failures, availability: 1 - failures / calls }] as const],
  );
}
