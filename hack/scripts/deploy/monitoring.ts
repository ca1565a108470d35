// Puts Prometheus and metrics-server beside a local cluster, with the rules of `config/monitoring`,
// and tells the Environment where Prometheus is.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse, stringify } from "yaml";

import { errorMessage } from "#api/base/index.ts";
import { startMetricsServer, startPrometheus, type Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import type { Say } from "./deploy.ts";

const RULES = join(import.meta.dirname, "..", "..", "..", "config", "monitoring", "rules.yaml");

/**
 * Starts the monitoring components that are not running yet, and returns the address of Prometheus.
 */
export async function deployMonitoring(cluster: Cluster, say: Say): Promise<string> {
  const { spec } = parse(readFileSync(RULES, "utf8")) as { readonly spec: object };
  const options = { runner: hostRunner, say };
  const prometheusUrl = await startPrometheus(cluster, stringify(spec), options);
  const patch = JSON.stringify({ spec: { prometheusUrl } });
  await cluster.kubectl(["patch", "environment", "default", "--type=merge", "--patch", patch]);
  say(`Prometheus answers at ${prometheusUrl}`);
  try {
    await startMetricsServer(cluster, options);
  } catch (cause) {
    say(`no metrics-server, so that autoscalers do not scale: ${errorMessage(cause)}`);
  }
  return prometheusUrl;
}
