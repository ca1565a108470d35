// Polls every Prometheus that a ClassRuntime's environment uses, caches the latest metrics, and
// queues the affected ClassRuntimes for reconciliation. A failed query appears in their status.

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { ClassRuntime, EnvironmentSpec, PrometheusAccess } from "#api/oaas/v1alpha1/index.ts";
import { DEFAULT_ENVIRONMENT, effectiveEnforcement } from "#api/oaas/v1alpha1/index.ts";
import { ENVIRONMENTS, RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { isEnforced } from "#controllers/class-runtime/plan/goals/class-goals.ts";
import type { Measured } from "#controllers/class-runtime/plan/goals/figures.ts";
import type { GoalsPort, MeasuredClass } from "#controllers/class-runtime/port.ts";
import type { Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";

import { figuresOf, takeSnapshot, type Snapshot } from "./figures.ts";
import { loginOf, type SecretData } from "./login.ts";
import { queryOf } from "./prometheus.ts";

/** Dependencies and settings of {@link Measurements}. */
export interface MeasurementsOptions {
  /** Reads Environments and ClassRuntimes from the operator's caches. */
  readonly reader: Pick<Reader, "get" | "list">;
  /** The default Prometheus, for environments without `spec.prometheusUrl`. */
  readonly prometheusUrl: string | undefined;
  /**
   * Checks whether the cluster has a metrics API. It is called in every round until the first
   * answer, and after that in every round in which some function's goals are enforced.
   */
  readonly findMetricsApi: (signal: AbortSignal) => Promise<boolean>;
  /** Reads a login Secret from the operator's namespace; undefined if there is none. */
  readonly readSecret: (name: string, signal: AbortSignal) => Promise<SecretData | undefined>;
  readonly nowMs: () => number;
  readonly log: Logger;
  readonly everyMs?: number;
}

/** Default pause between the end of one round of queries and the start of the next. */
const EVERY_MS = 15_000;

/** A Prometheus URL together with the login, tenant and cluster label used to query it. */
interface Source {
  /** Identifies the source. Environments with the same key share one set of queries. */
  readonly key: string;
  readonly url: string;
  readonly access: PrometheusAccess;
}

interface SourceGroup {
  readonly source: Source;
  readonly runtimes: Live<ClassRuntime>[];
}

interface QueryResult {
  readonly snapshot: Snapshot | undefined;
  readonly problem: string | undefined;
}

/** Polls Prometheus in the background and serves the latest metrics to reconcile passes. */
export class Measurements implements GoalsPort {
  readonly #options: MeasurementsOptions;
  /**
   * The latest result per source key. `#query` sets an entry; after a failure the entry keeps the
   * previous snapshot beside the error. `#measure` removes the sources that no runtime uses.
   */
  readonly #results = new Map<string, QueryResult>();
  /**
   * Whether the cluster has a metrics API. `#findMetricsApi` sets it and it is never reset. It is
   * undefined until the API server first answers.
   */
  #hasMetricsApi: boolean | undefined;

  constructor(options: MeasurementsOptions) {
    this.#options = options;
  }

  measured(of: MeasuredClass): Measured {
    const source = this.#sourceOf(of.environment);
    const answer = source === undefined ? undefined : this.#results.get(source.key);
    const snapshot = answer?.snapshot;
    return {
      source: source?.url,
      problem: answer?.problem,
      figures: snapshot === undefined ? undefined : figuresOf(snapshot, of),
    };
  }

  hasMetricsApi(): boolean {
    return this.#hasMetricsApi ?? true;
  }

  start(wake: (key: ObjectKey) => void): () => void {
    const stop = new AbortController();
    const { everyMs = EVERY_MS, log } = this.#options;
    let timer: NodeJS.Timeout | undefined;
    const round = async (): Promise<void> => {
      try {
        for (const key of await this.#measure(stop.signal)) wake(key);
      } catch (cause) {
        if (!stop.signal.aborted) log.error("measuring failed", { cause: errorMessage(cause) });
      }
      if (!stop.signal.aborted) timer = setTimeout(() => void round(), everyMs);
    };
    void round();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }

  /**
   * Runs one round of queries and returns the ClassRuntimes to reconcile: all that use a
   * Prometheus, and those with enforced goals if the metrics API has appeared or disappeared.
   */
  async #measure(signal: AbortSignal): Promise<readonly ObjectKey[]> {
    const bySource = this.#runtimesBySource();
    for (const source of this.#results.keys()) {
      if (!bySource.has(source)) this.#results.delete(source);
    }
    const enforced = this.#options.reader
      .list(RUNTIMES)
      .filter(({ spec }) => spec.functions?.some((fn) => isEnforced(spec, fn)) === true);
    const groups = [...bySource.values()];
    const before = this.#hasMetricsApi;
    await Promise.all([
      before === undefined || enforced.length > 0 ? this.#findMetricsApi(signal) : undefined,
      ...groups.map(({ source }) => this.#query(source, signal)),
    ]);
    if (signal.aborted) return [];
    const rescaled = before === this.#hasMetricsApi ? [] : enforced;
    return [...new Set([...groups.flatMap(({ runtimes }) => runtimes), ...rescaled])].map(
      ({ metadata }) => ({
        namespace: metadata.namespace ?? "",
        name: metadata.name,
      }),
    );
  }

  #sourceOf(environment: EnvironmentSpec | undefined): Source | undefined {
    const { prometheusUrl: url = this.#options.prometheusUrl, prometheusAccess: access = {} } =
      environment ?? {};
    return url === undefined ? undefined : { key: JSON.stringify([url, access]), url, access };
  }

  #runtimesBySource(): ReadonlyMap<string, SourceGroup> {
    const { reader } = this.#options;
    const bySource = new Map<string, SourceGroup>();
    for (const runtime of reader.list(RUNTIMES)) {
      if (effectiveEnforcement(runtime.spec.enforcement).mode === "Disabled") continue;
      const name = runtime.spec.environment ?? DEFAULT_ENVIRONMENT;
      const source = this.#sourceOf(reader.get(ENVIRONMENTS, { namespace: "", name })?.spec);
      if (source === undefined) continue;
      const group = bySource.get(source.key) ?? { source, runtimes: [] };
      bySource.set(source.key, group);
      group.runtimes.push(runtime);
    }
    return bySource;
  }

  async #query({ key, url: source, access }: Source, signal: AbortSignal): Promise<void> {
    const { readSecret, nowMs, log } = this.#options;
    const { secretName, clusterLabel } = access;
    const before = this.#results.get(key);
    try {
      // The Secret is read in every round, so that rotated credentials are used at once.
      const secret = secretName === undefined ? undefined : await readSecret(secretName, signal);
      const query = queryOf(source, loginOf(access, secret));
      const taken = await takeSnapshot(query, nowMs(), signal, clusterLabel);
      const snapshot = { ...taken, scrapeMs: taken.scrapeMs ?? before?.snapshot?.scrapeMs };
      this.#results.set(key, { snapshot, problem: undefined });
      if (before?.problem !== undefined) log.info("Prometheus answers again", { source });
    } catch (cause) {
      if (signal.aborted) return;
      const problem = errorMessage(cause);
      if (before?.problem !== problem) log.warn("no measurements", { source, cause: problem });
      this.#results.set(key, { snapshot: before?.snapshot, problem });
    }
  }

  /** Refreshes `#hasMetricsApi`; keeps the previous value if the API server does not answer. */
  async #findMetricsApi(signal: AbortSignal): Promise<void> {
    try {
      this.#hasMetricsApi = await this.#options.findMetricsApi(signal);
    } catch (cause) {
      if (signal.aborted) return;
      this.#options.log.debug("metrics API unknown", { cause: errorMessage(cause) });
    }
  }
}
