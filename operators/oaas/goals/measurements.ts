// Measures all classes again and again: asks each Prometheus that an environment names, keeps its
// last answer, and wakes the runtimes that it is about. What fails is told in their status.

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import type { ClassRuntime, EnvironmentSpec, PrometheusAccess } from "#api/oaas/v1alpha1/index.ts";
import { DEFAULT_ENVIRONMENT, effectiveEnforcement } from "#api/oaas/v1alpha1/index.ts";
import { ENVIRONMENTS, RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { isEnforced } from "#controllers/class-runtime/plan/goals/class-goals.ts";
import type { Measured } from "#controllers/class-runtime/plan/goals/figures.ts";
import type { GoalsPort, MeasuredClass } from "#controllers/class-runtime/port.ts";
import type { Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";

import type { Snapshot } from "./figures.ts";
import { figuresOf, takeSnapshot } from "./figures.ts";
import type { SecretData } from "./login.ts";
import { loginOf } from "./login.ts";
import { queryOf } from "./prometheus.ts";

/** What {@link Measurements} needs. */
export interface MeasurementsOptions {
  /** Shows Environments and ClassRuntimes. */
  readonly reader: Pick<Reader, "get" | "list">;
  /** The Prometheus of environments that name none. */
  readonly prometheusUrl: string | undefined;
  /** Whether the cluster has a metrics API; asked at the start and while goals are enforced. */
  readonly findMetricsApi: (signal: AbortSignal) => Promise<boolean>;
  /** A Secret of the operator's namespace; undefined if there is none of this name. */
  readonly readSecret: (name: string, signal: AbortSignal) => Promise<SecretData | undefined>;
  readonly nowMs: () => number;
  readonly log: Logger;
  readonly everyMs?: number;
}

const EVERY_MS = 15_000;

/** A Prometheus as an environment queries it. */
interface Source {
  /** Equal for sources that give the same answers. */
  readonly key: string;
  readonly url: string;
  readonly access: PrometheusAccess;
}

interface Group {
  readonly source: Source;
  readonly runtimes: Live<ClassRuntime>[];
}

interface Answer {
  readonly snapshot: Snapshot | undefined;
  readonly problem: string | undefined;
}

/** The latest figures of every Prometheus that is in use. */
export class Measurements implements GoalsPort {
  readonly #options: MeasurementsOptions;
  readonly #answers = new Map<string, Answer>();
  /** Undefined until the API server has answered. */
  #hasMetricsApi: boolean | undefined;

  constructor(options: MeasurementsOptions) {
    this.#options = options;
  }

  measured(of: MeasuredClass): Measured {
    const source = this.#sourceOf(of.environment);
    const answer = source === undefined ? undefined : this.#answers.get(source.key);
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

  /** One round; the runtimes that have news. */
  async #measure(signal: AbortSignal): Promise<readonly ObjectKey[]> {
    const bySource = this.#runtimesBySource();
    for (const source of this.#answers.keys()) {
      if (!bySource.has(source)) this.#answers.delete(source);
    }
    const enforced = this.#options.reader
      .list(RUNTIMES)
      .filter(({ spec }) => spec.functions?.some((fn) => isEnforced(spec, fn)) === true);
    const groups = [...bySource.values()];
    const before = this.#hasMetricsApi;
    await Promise.all([
      before === undefined || enforced.length > 0 ? this.#findMetricsApi(signal) : undefined,
      ...groups.map(({ source }) => this.#ask(source, signal)),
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

  #runtimesBySource(): ReadonlyMap<string, Group> {
    const { reader } = this.#options;
    const bySource = new Map<string, Group>();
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

  async #ask({ key, url: source, access }: Source, signal: AbortSignal): Promise<void> {
    const { readSecret, nowMs, log } = this.#options;
    const { secretName, clusterLabel } = access;
    const before = this.#answers.get(key);
    try {
      // Read for every round, so that rotated credentials are used at once.
      const secret = secretName === undefined ? undefined : await readSecret(secretName, signal);
      const query = queryOf(source, loginOf(access, secret));
      const taken = await takeSnapshot(query, nowMs(), signal, clusterLabel);
      const snapshot = { ...taken, scrapeMs: taken.scrapeMs ?? before?.snapshot?.scrapeMs };
      this.#answers.set(key, { snapshot, problem: undefined });
      if (before?.problem !== undefined) log.info("Prometheus answers again", { source });
    } catch (cause) {
      if (signal.aborted) return;
      const problem = errorMessage(cause);
      if (before?.problem !== problem) log.warn("no measurements", { source, cause: problem });
      this.#answers.set(key, { snapshot: before?.snapshot, problem });
    }
  }

  /** Keeps what is known while the API server does not answer. */
  async #findMetricsApi(signal: AbortSignal): Promise<void> {
    try {
      this.#hasMetricsApi = await this.#options.findMetricsApi(signal);
    } catch (cause) {
      if (signal.aborted) return;
      this.#options.log.debug("metrics API unknown", { cause: errorMessage(cause) });
    }
  }
}
