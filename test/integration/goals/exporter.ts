// Exports a function's metrics as gateways, data pods and kubelets do, for the test's Prometheus.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

/** Calls per second, and how they end. */
export interface Load {
  readonly okRps: number;
  readonly failedRps: number;
  /** The share of successful calls that take 150 ms instead of 30 ms. */
  readonly slowShare: number;
  readonly inFlight: number;
  readonly cpuCores: number;
}

/** Identifies the owner of the exported series. */
export interface Exported {
  readonly namespace: string;
  readonly class: string;
  readonly function: string;
  readonly pods: readonly string[];
  /** If set, this revision also runs the same load as stored calls, of 30 ms and 1.5 s late. */
  readonly revision?: string;
}

const BOUNDS = [0.05, 0.1, 0.25, 1];

/** Counters that grow with the load that is set. */
export class Exporter {
  load: Load = { okRps: 0, failedRps: 0, slowShare: 0, inFlight: 0, cpuCores: 0 };
  readonly #of: Exported;
  readonly #server = createServer((_request, response) => response.end(this.#text()));
  #atMs = performance.now();
  readonly #sums = { ok: 0, failed: 0, slow: 0, cpu: 0 };

  constructor(of: Exported) {
    this.#of = of;
  }

  /** host:port on loopback. */
  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** Configuration of a Prometheus that scrapes this exporter four times a second. */
  static configOf(target: string): string {
    const job = { job_name: "test", static_configs: [{ targets: [target] }], honor_labels: true };
    const global = { scrape_interval: "250ms", scrape_timeout: "250ms" };
    return JSON.stringify({ global, scrape_configs: [job] });
  }

  #grow(): void {
    const nowMs = performance.now();
    const seconds = (nowMs - this.#atMs) / 1_000;
    this.#atMs = nowMs;
    const { okRps, failedRps, slowShare, cpuCores } = this.load;
    this.#sums.ok += okRps * seconds;
    this.#sums.failed += failedRps * seconds;
    this.#sums.slow += okRps * slowShare * seconds;
    this.#sums.cpu += cpuCores * seconds;
  }

  #background(labels: string, revision: string): readonly string[] {
    const { ok, failed } = this.#sums;
    const stored = `${labels},revision="${revision}",kind="stored"`;
    return [
      `oaas_function_runs_total{${stored},outcome="ok"} ${ok}`,
      `oaas_function_runs_total{${stored},outcome="failed"} ${failed}`,
      `oaas_function_runs_total{${labels},revision="",kind="direct",outcome="ok"} ${ok}`,
      `oaas_function_run_seconds_total{${stored}} ${(ok + failed) * 0.03}`,
      `oaas_background_delay_seconds{${labels}} 1.5`,
    ];
  }

  #text(): string {
    this.#grow();
    const { namespace, pods, revision } = this.#of;
    const { ok, failed, slow, cpu } = this.#sums;
    const labels = `namespace="${namespace}",class="${this.#of.class}",function="${this.#of.function}"`;
    const upTo = (bound: number): number => (bound < 0.15 ? (bound < 0.03 ? 0 : ok - slow) : ok);
    const container = (pod: string): string =>
      `namespace="${namespace}",pod="${pod}",container="function"`;
    return [
      "# TYPE oaas_function_calls_total counter",
      `oaas_function_calls_total{${labels},outcome="ok"} ${ok}`,
      `oaas_function_calls_total{${labels},outcome="function_error"} 0`,
      `oaas_function_calls_total{${labels},outcome="system_error"} ${failed}`,
      "# TYPE oaas_function_over_goal_total counter",
      `oaas_function_over_goal_total{${labels}} ${slow}`,
      "# TYPE oaas_function_in_flight gauge",
      `oaas_function_in_flight{${labels}} ${this.load.inFlight}`,
      "# TYPE oaas_function_duration_seconds histogram",
      ...BOUNDS.map(
        (le) => `oaas_function_duration_seconds_bucket{${labels},le="${le}"} ${upTo(le)}`,
      ),
      `oaas_function_duration_seconds_bucket{${labels},le="+Inf"} ${ok}`,
      `oaas_function_duration_seconds_sum{${labels}} ${slow * 0.15 + (ok - slow) * 0.03}`,
      `oaas_function_duration_seconds_count{${labels}} ${ok}`,
      ...(revision === undefined ? [] : this.#background(labels, revision)),
      "# TYPE container_cpu_usage_seconds_total counter",
      ...pods.map((pod) => `container_cpu_usage_seconds_total{${container(pod)}} ${cpu}`),
      "# TYPE container_memory_working_set_bytes gauge",
      ...pods.map((pod) => `container_memory_working_set_bytes{${container(pod)}} 52428800`),
      "",
    ].join("\n");
  }
}
