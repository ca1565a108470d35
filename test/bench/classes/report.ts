// Presents the results as JSON lines, and as Markdown tables.
import { atLeastTimes, exactly, median, type Reporter } from "#test/bench/odgm/report.ts";

import { QUANTITIES, type Counts } from "./counts.ts";
import { writesCounters, type NamedLoad } from "./loads.ts";
import type { Measured, Results } from "./rounds.ts";

type Rate = "perSecond" | "perCpuSecond";

const NAMES = Object.keys(QUANTITIES) as readonly (keyof Counts)[];

/** Reports every figure. The rate of another server has the ratio of ours to it. */
export function report(results: Results, reporter: Reporter): void {
  for (const [load, all] of results) {
    for (const measured of all) reportServer(load, measured, all, reporter);
  }
}

function reportServer(
  load: NamedLoad,
  measured: Measured,
  all: readonly Measured[],
  reporter: Reporter,
): void {
  const { server, runs, work } = measured;
  const ratios = ratiosTo(measured, all, "perSecond");
  const { name, members, method, callers, objects } = load;
  const keyed = load.keyed === true ? "yes" : "no";
  const of = { server: server.name, load: name, method, keyed, callers, objects, members };
  const least = load.targets[server.name];
  const target = least === undefined ? undefined : atLeastTimes(least);
  const rate = median(runs.map(({ perSecond }) => perSecond));
  reporter.tell({ bench: "calls.perSecond", of, value: rate, unit: "calls/s", ratios, target });
  reporter.tell({
    bench: "calls.perCpuSecond",
    of,
    value: median(runs.map(({ perCpuSecond }) => perCpuSecond)),
    unit: "calls/s",
    ratios: ratiosTo(measured, all, "perCpuSecond"),
  });
  for (const [process, counts] of work) {
    for (const quantity of NAMES) {
      const [value, unit] = [counts[quantity], `${QUANTITIES[quantity]} per call`];
      if (value === undefined) continue;
      reporter.tell({ bench: `calls.${quantity}`, of: { ...of, process }, value, unit });
    }
  }
  if (!writesCounters(load)) return;
  const value = runs.reduce((sum, { lost }) => sum + lost, 0);
  reporter.tell({ bench: "writes.lost", of, value, unit: "writes", target: exactly(0) });
}

/** Our rate divided by that of another server, in each round. Empty for our own server. */
function ratiosTo(other: Measured, [ours]: readonly Measured[], rate: Rate): readonly number[] {
  if (other === ours) return [];
  return other.runs.map((run, round) => (ours?.runs[round]?.[rate] ?? 0) / run[rate]);
}

/** The tables of rates, in which a ratio that misses its target is bold, and the table of work. */
export function tablesOf(results: Results): string {
  const work = [...results].flatMap(([{ name, members }, all]) =>
    all.flatMap((measured) => workRows(measured).map((row) => [name, `${members}`, ...row])),
  );
  return [
    rateTable(results, "perSecond", "Our calls/s"),
    rateTable(results, "perCpuSecond", "Our calls per CPU second"),
    table(["Load", "Members", "Server", "Process", "CPU, µs", ...NAMES.slice(1)], work),
  ].join("\n");
}

function rateTable(results: Results, rate: Rate, title: string): string {
  const servers = [...results.values()].flatMap((all) => all.slice(1));
  const others = [...new Set(servers.map(({ server }) => server.name))];
  const rows = [...results].map(([load, all]) => [
    load.name,
    `${load.members}`,
    figure(median(all[0]?.runs.map((run) => run[rate]) ?? [])),
    ...others.map((name) => {
      const other = all.find(({ server }) => server.name === name);
      const least = rate === "perSecond" ? load.targets[name] : undefined;
      return other === undefined ? "" : ratioText(ratiosTo(other, all, rate), least);
    }),
  ]);
  return table(["Load", "Members", title, ...others.map((name) => `To ${name}`)], rows);
}

function workRows({ server, work }: Measured): readonly (readonly string[])[] {
  return [...work].map(([process, counts]) => [
    server.name,
    process,
    ...NAMES.map((quantity) => figure(counts[quantity])),
  ]);
}

function ratioText(ratios: readonly number[], least = 0): string {
  const ratio = median(ratios);
  const mark = ratio < least ? "**" : "";
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  return `${mark}${ratio.toFixed(2)}${mark} (${range})`;
}

function figure(value: number | undefined): string {
  const maximumFractionDigits = value !== undefined && value < 10 ? 2 : 0;
  return value?.toLocaleString("en-US", { maximumFractionDigits }) ?? "";
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, head.map(() => "---"), ...rows];
  return lines.map((cells) => `| ${cells.join(" | ")} |\n`).join("");
}
