// The reference of metrics, from their definitions in the code, by the program that exports them.

import { glob, readFile } from "node:fs/promises";
import { join } from "node:path";

import { repositoryRoot } from "../generator.ts";
import { page, prose, table } from "./markdown.ts";
import { metricsIn, type MetricDefinition } from "./metric-definitions.ts";

/** A metric belongs to the first program that has the folder of its file. */
const PROGRAMS = [
  { title: "Relay", folders: ["workloads/gateway/relay/"] },
  { title: "Gateway", folders: ["workloads/gateway/"] },
  { title: "Data pods", folders: ["workloads/odgm/"] },
  { title: "Gateway and data pods", folders: ["workloads/platform/metrics/"] },
  { title: "Programs with a certificate", folders: ["workloads/platform/tls/"] },
  { title: "Storage targets", folders: ["workloads/ost/"] },
  { title: "CSI driver", folders: ["workloads/csi-driver/"] },
  { title: "S3 gateways", folders: ["workloads/s3/"] },
  { title: "Operators", folders: ["operators/", "controllers/"] },
];

const SOURCES = "{controllers,operators,workloads}/**/*.ts";
const NOT_SHIPPED = /\.test\.ts$|\/(testing|testdata)\//;
/** This file implements kinds of metrics, and its callers name them. */
const LIBRARY = "workloads/platform/metrics/series.ts";
/** This file names a gauge after each API group that an operator reconciles. */
const CONDITIONS = "controllers/runtime/conditions/condition-gauge.ts";
const CONDITION_GAUGES: readonly MetricDefinition[] = ["oaas", "rawstor"].map((group) => ({
  name: `${group}_condition`,
  type: "gauge",
  help: `1 for conditions that are True, 0 for others, of the kinds of ${group}.io.`,
  labels: ["kind", "namespace", "name", "type", "reason"],
}));

const INTRODUCTION =
  "Programs serve their metrics at `/metrics` on port 9090. " +
  "[Monitoring](../guides/monitoring.md) sets up scraping, alerts and dashboards. The tables " +
  "leave out the standard metrics of Node.js, `process_*` and `nodejs_*`, and the labels that a " +
  "program adds to all its metrics. Where they say *per series*, the definition names no labels, " +
  "and a scrape shows those that the series have.";

/** The metrics of the repository, by the path of the file that defines them. */
export async function readMetrics(): Promise<ReadonlyMap<string, readonly MetricDefinition[]>> {
  const found = new Map([[CONDITIONS, CONDITION_GAUGES]]);
  const paths: string[] = [];
  for await (const path of glob(SOURCES, { cwd: repositoryRoot })) paths.push(path);
  for (const path of paths.sort()) {
    if (NOT_SHIPPED.test(path) || path === LIBRARY || path === CONDITIONS) continue;
    const text = await readFile(join(repositoryRoot, path), "utf8");
    const metrics = /\bhelp\b/.test(text) ? metricsIn(path, text) : [];
    if (metrics.length > 0) found.set(path, metrics);
  }
  return found;
}

/** One table for each program. Throws if a file belongs to none. */
export function renderMetricsPage(files: ReadonlyMap<string, readonly MetricDefinition[]>): string {
  const byProgram = new Map(PROGRAMS.map(({ title }) => [title, [] as MetricDefinition[]]));
  for (const [path, metrics] of files) {
    const program = PROGRAMS.find(({ folders }) => folders.some((one) => path.startsWith(one)));
    if (program === undefined) throw new Error(`${path}: add its program to reference/metrics.ts`);
    byProgram.get(program.title)?.push(...metrics);
  }
  const sections = [...byProgram]
    .toSorted(([a], [b]) => a.localeCompare(b, "en"))
    .flatMap(([title, metrics]) => [
      `## ${title}`,
      table(["Metric", "Type", "Labels", "Description"], metrics.map(rowOf)),
    ]);
  return page("Metrics", "the definitions in the code", [INTRODUCTION, ...sections]);
}

function rowOf({ name, type, labels, help }: MetricDefinition): readonly string[] {
  const named = labels?.map((label) => `\`${label}\``).join(", ");
  return [`\`${name}\``, type, named ?? "*per series*", prose(help)];
}
