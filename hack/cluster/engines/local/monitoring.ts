// Runs Prometheus and metrics-server of a local cluster as host processes, like its control plane.
// `down` ends them with the other processes.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { stringify } from "yaml";

import { ensureBinaries } from "../../build/binaries.ts";
import { ensurePrometheus } from "../../build/prometheus.ts";
import type { Cluster } from "../../engine.ts";
import { ClusterError, type CommandRunner, type Say } from "../../run.ts";
import { waitFor } from "../../wait.ts";
import { layoutOf } from "./context.ts";
import type { ClusterLayout } from "./layout.ts";
import { leafFiles } from "./pki.ts";
import { assertAlive, isAlive, logTail, processRecords, startDaemon } from "./processes.ts";
import type { Daemon, ProcessRecord } from "./processes.ts";
import { readState, stateBase } from "./state.ts";

/** The port of Prometheus, on the host's address in the cluster's network. */
const PROMETHEUS_PORT = 9090;
const METRICS_SERVER_PORT = 4443;
const START_DEADLINE_MS = 60_000;

/** The dependencies that are needed to install and start the monitoring programs. */
export interface MonitoringOptions {
  readonly runner: CommandRunner;
  readonly say: Say;
}

/**
 * Starts Prometheus unless it is running, and returns its address, which this machine and all pods
 * can reach. `rules` is a rule file. Throws {@link ClusterError} for clusters of other engines.
 */
export async function startPrometheus(
  cluster: Cluster,
  rules: string,
  { runner, say }: MonitoringOptions,
): Promise<string> {
  const layout = localLayout(cluster);
  const program = await ensurePrometheus(runner, say);
  const record = await startOnce(layout, prometheusOf(layout, program, rules));
  const url = `http://${addressOf(layout)}:${PROMETHEUS_PORT}`;
  await answers(layout, record, `${url}/-/ready`);
  return url;
}

/**
 * Starts metrics-server unless it is running, and returns when the API server serves its metrics.
 */
export async function startMetricsServer(
  cluster: Cluster,
  { runner, say }: MonitoringOptions,
): Promise<void> {
  const layout = localLayout(cluster);
  const programs = await ensureBinaries(runner, say, ["metrics-server"]);
  await startOnce(layout, metricsServerOf(layout, programs.path("metrics-server")));
  await registerMetrics(cluster, layout);
}

function localLayout(cluster: Cluster): ClusterLayout {
  const state = cluster.engine === "local" ? readState(stateBase(), cluster.name) : undefined;
  if (state !== undefined) return layoutOf(stateBase(), state);
  const advice = "install the Prometheus operator there, and config/monitoring";
  throw new ClusterError("CLUSTER_UNSUPPORTED", `monitoring needs --engine local; ${advice}`);
}

/** The host's address as pods see it. A cluster without nodes has no bridge, and uses loopback. */
function addressOf({ nodes, bridgeAddress, loopbackAddress }: ClusterLayout): string {
  return nodes.length === 0 ? loopbackAddress : bridgeAddress;
}

async function startOnce(layout: ClusterLayout, daemon: Daemon): Promise<ProcessRecord> {
  const known = processRecords(layout).find(({ name }) => name === daemon.name);
  return known !== undefined && isAlive(known) ? known : await startDaemon(layout, daemon);
}

function prometheusOf(layout: ClusterLayout, program: string, rules: string): Daemon {
  const folder = join(layout.folder, "prometheus");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "rules.yaml"), rules);
  writeFileSync(join(folder, "prometheus.yaml"), prometheusConfig(layout));
  return {
    name: "prometheus",
    argv: [
      program,
      `--config.file=${join(folder, "prometheus.yaml")}`,
      `--storage.tsdb.path=${join(folder, "data")}`,
      "--storage.tsdb.retention.time=2d",
      `--web.listen-address=${addressOf(layout)}:${PROMETHEUS_PORT}`,
    ],
  };
}

/** The Prometheus configuration: scrapes our programs as the PodMonitor does, and the kubelets. */
function prometheusConfig(layout: ClusterLayout): string {
  const discover = (role: "node" | "pod") => [{ role, kubeconfig_file: layout.kubeconfigPath }];
  const take = (source: string, target: string) => ({
    source_labels: [`__meta_kubernetes_${source}`],
    target_label: target,
  });
  const admin = leafFiles(layout, "admin");
  return stringify({
    global: { scrape_interval: "5s", evaluation_interval: "5s" },
    rule_files: ["rules.yaml"],
    scrape_configs: [
      {
        job_name: "oaas-operator",
        honor_labels: true,
        kubernetes_sd_configs: discover("pod"),
        relabel_configs: [
          {
            source_labels: ["__meta_kubernetes_pod_container_port_name"],
            regex: "health",
            action: "keep",
          },
          take("namespace", "namespace"),
          take("pod_name", "pod"),
          take("pod_container_name", "container"),
        ],
      },
      {
        job_name: "cadvisor",
        scheme: "https",
        metrics_path: "/metrics/cadvisor",
        // The kubelets' certificates are self-signed.
        tls_config: { insecure_skip_verify: true, cert_file: admin.cert, key_file: admin.key },
        honor_labels: true,
        kubernetes_sd_configs: discover("node"),
        relabel_configs: [take("node_name", "node")],
      },
    ],
  });
}

function metricsServerOf(layout: ClusterLayout, program: string): Daemon {
  const { kubeconfigPath, folder } = layout;
  return {
    name: "metrics-server",
    argv: [
      program,
      `--kubeconfig=${kubeconfigPath}`,
      `--authentication-kubeconfig=${kubeconfigPath}`,
      `--authorization-kubeconfig=${kubeconfigPath}`,
      `--bind-address=${addressOf(layout)}`,
      `--secure-port=${METRICS_SERVER_PORT}`,
      `--cert-dir=${join(folder, "metrics-server")}`,
      "--kubelet-insecure-tls",
      "--kubelet-preferred-address-types=InternalIP",
      "--kubelet-request-timeout=5s",
      "--metric-resolution=15s",
    ],
  };
}

/** Registers metrics-server with the API server as the backend of metrics.k8s.io. */
async function registerMetrics(cluster: Cluster, layout: ClusterLayout): Promise<void> {
  const place = { name: "metrics-server", namespace: "kube-system" };
  const port = METRICS_SERVER_PORT;
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: place,
    spec: { type: "ExternalName", externalName: addressOf(layout), ports: [{ port }] },
  };
  const api = {
    apiVersion: "apiregistration.k8s.io/v1",
    kind: "APIService",
    metadata: { name: "v1beta1.metrics.k8s.io" },
    spec: {
      group: "metrics.k8s.io",
      version: "v1beta1",
      groupPriorityMinimum: 100,
      versionPriority: 100,
      insecureSkipTLSVerify: true,
      service: { ...place, port },
    },
  };
  const input = [service, api].map((object) => JSON.stringify(object)).join("\n---\n");
  await cluster.kubectl(["apply", "--server-side", "-f", "-"], { input });
  const wait = ["wait", "--for=condition=Available", "--timeout=60s"];
  await cluster.kubectl([...wait, `apiservice/${api.metadata.name}`]);
}

async function answers(layout: ClusterLayout, record: ProcessRecord, url: string): Promise<void> {
  await waitFor(
    async () => {
      assertAlive(layout, record);
      const { ok, statusText } = await fetch(url, { signal: AbortSignal.timeout(2_000) });
      return ok ? { done: true, value: undefined } : { done: false, why: statusText };
    },
    {
      what: `${record.name} to answer`,
      deadlineMs: START_DEADLINE_MS,
      details: () => logTail(layout, record.name),
    },
  );
}
