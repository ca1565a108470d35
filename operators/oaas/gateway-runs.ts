// The faults of stateless functions, for the condition CallsFailing. Their calls pass no data pod,
// so the leader asks the gateways for their counts. It reads pods and runtimes from its caches.
import type { Pod } from "kubernetes-types/core/v1.js";

import { errorReasons, type Logger } from "#api/base/index.ts";
import { requestText } from "#api/node/index.ts";
import type { FailingFunction } from "#api/oaas/v1alpha1/index.ts";
import { formatHostPort } from "#api/workload/host-port.ts";
import type { RunsReport } from "#api/workload/oaas/programs/gateway-runs.ts";
import { parseRunsReport, RUNS_PATH } from "#api/workload/oaas/programs/gateway-runs.ts";
import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";
import { RUNTIMES } from "#controllers/class-runtime/observe.ts";
import type { GatewayFaults, GatewayOverload } from "#controllers/class-runtime/plan/observed.ts";
import { readySinceMs } from "#controllers/class-runtime/status/workload.ts";
import { failingCallsOf, judgeRuns, type CountedRuns } from "#controllers/objects/index.ts";
import type { CacheView, ObjectKey, Timers } from "#controllers/runtime/index.ts";
import { KINDS, sleep, whenAborted } from "#controllers/runtime/index.ts";

const POLL_MS = 15_000;
const TIMEOUT_MS = 3_000;
const REPORT_BYTES_MAX = 4 * 1024 * 1024;
/** A process's last report counts for five minutes, so that its restart does not end a fault. */
const KEPT_ROUNDS = (5 * 60_000) / POLL_MS;

/** Ports of {@link GatewayRuns}. */
export interface GatewayRunsOptions {
  /** Fetches a gateway's report; see {@link askGatewayRuns}. */
  readonly askRuns: (address: string) => Promise<RunsReport | undefined>;
  readonly timers: Timers;
  readonly log: Logger;
}

/** The report of the gateway at this host:port; undefined from an older one. Throws on failure. */
export async function askGatewayRuns(address: string): Promise<RunsReport | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const url = `http://${address}${RUNS_PATH}`;
  const { status, text } = await requestText(url, { signal }, REPORT_BYTES_MAX);
  if (status === 404) return undefined;
  const report = status === 200 ? parseRunsReport(JSON.parse(text)) : undefined;
  if (report === undefined) throw new Error(`HTTP status ${status} without a report`);
  return report;
}

/** Polls the gateways, and judges the sum of their runs. */
export class GatewayRuns {
  readonly #view: CacheView;
  readonly #options: GatewayRunsOptions;
  /** The last report of each gateway process. `#collect` drops old ones. */
  readonly #reports = new Map<string, RunsReport & { readonly round: number }>();
  /** By `namespace/class`; undefined until the first round has ended. */
  #faults: ReadonlyMap<string, readonly FailingFunction[]> | undefined;
  /** Likewise, from the reports of the latest round alone. */
  #overloads: ReadonlyMap<string, GatewayOverload> = new Map();
  /** The ready pods that gave no answer in the last round, which the log already names. */
  #silent: readonly string[] = [];

  /** The view holds the runtimes and the gateway pods. */
  constructor(view: CacheView, options: GatewayRunsOptions) {
    this.#view = view;
    this.#options = options;
  }

  faults(namespace: string, cls: string): GatewayFaults {
    if (this.#faults === undefined) return "unknown";
    const key = `${namespace}/${cls}`;
    const overload = this.#overloads.get(key);
    return [...(this.#faults.get(key) ?? []), ...(overload === undefined ? [] : [overload])];
  }

  /** Polls until the signal aborts, and wakes the runtimes whose faults change. */
  async run(wake: (key: ObjectKey) => void, signal: AbortSignal): Promise<void> {
    await Promise.race([this.#view.whenSynced(), whenAborted(signal)]);
    for (let round = 0; !signal.aborted; round += 1) {
      await this.#collect(round);
      this.#judge(wake, round);
      await sleep(this.#options.timers, POLL_MS, signal);
    }
    this.#reports.clear();
    this.#faults = undefined;
  }

  async #collect(round: number): Promise<void> {
    const { reader } = this.#view;
    const pods = reader.list(RUNTIMES).length > 0 ? reader.list(KINDS.Pod) : [];
    const silent = await Promise.all(pods.map((pod) => this.#ask(pod, round)));
    this.#silent = silent.filter((name) => name !== undefined);
    for (const [key, report] of this.#reports)
      if (round - report.round >= KEPT_ROUNDS) this.#reports.delete(key);
  }

  /** Stores the report of a ready pod, or returns the pod's name if it is silent. */
  async #ask(pod: Pod, round: number): Promise<string | undefined> {
    const { askRuns, log } = this.#options;
    const host = pod.status?.podIP;
    const name = pod.metadata?.name ?? "";
    if (host === undefined || readySinceMs(pod) === undefined) return undefined;
    try {
      const report = await askRuns(formatHostPort({ host, port: GATEWAY_PORTS.health }));
      if (report) this.#reports.set(`${name}/${report.startedAtMs}`, { ...report, round });
      return undefined;
    } catch (cause: unknown) {
      const fields = { pod: name, error: errorReasons(cause) };
      if (!this.#silent.includes(name)) log.warn("a gateway does not report its runs", fields);
      return name;
    }
  }

  #judge(wake: (key: ObjectKey) => void, round: number): void {
    const [earlier, overloads] = [this.#faults, this.#overloads];
    this.#overloads = overloadsOf([...this.#reports.values()].filter((one) => one.round === round));
    const runs = [...runsByClass([...this.#reports.values()])];
    this.#faults = new Map(runs.map(([key, own]) => [key, judgeRuns(own, earlier?.get(key))]));
    for (const runtime of this.#view.reader.list(RUNTIMES)) {
      const { namespace = "", name } = runtime.metadata;
      const key = `${namespace}/${runtime.spec.class}`;
      const [was, is] = [earlier, this.#faults].map((all) => JSON.stringify(all?.get(key) ?? []));
      const isInherited = earlier === undefined && failingCallsOf(runtime) !== undefined;
      const isNews = overloads.get(key)?.message !== this.#overloads.get(key)?.message;
      if (was !== is || isInherited || isNews) wake({ namespace, name });
    }
  }
}

function runsByClass(reports: readonly RunsReport[]): ReadonlyMap<string, readonly CountedRuns[]> {
  const classes = new Map<string, CountedRuns[]>();
  for (const version of reports.flatMap(({ versions }) => versions)) {
    const { namespace, cls, fn, revision, runs, failed, crashCause: cause } = version;
    const crash = cause === "" ? undefined : { object: "", cause, line: "" };
    const own = classes.get(`${namespace}/${cls}`) ?? [];
    own.push({ collection: cls, function: fn, revision, runs, failed, code: "", crash });
    classes.set(`${namespace}/${cls}`, own);
  }
  return classes;
}

/** One function of each class that has an overloaded one. */
function overloadsOf(reports: readonly RunsReport[]): ReadonlyMap<string, GatewayOverload> {
  const all = reports.flatMap(({ overloaded = [] }) => overloaded);
  return new Map(
    all
      .toSorted((a, b) => b.function.localeCompare(a.function))
      .map(({ namespace, collection: cls, function: name }) => {
        const message = `calls of ${cls}, such as ${name}, wait for a pod until they are given up`;
        return [`${namespace}/${cls}`, { reason: "Overloaded", message }];
      }),
  );
}
