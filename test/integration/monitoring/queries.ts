// Extracts the Prometheus queries of the rules and dashboards in config/monitoring, and the metrics
// that they use.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

const FOLDER = join(import.meta.dirname, "..", "..", "..", "config", "monitoring");

/** A rule of Prometheus. */
export interface Rule {
  readonly record?: string;
  readonly alert?: string;
  readonly expr: string;
  readonly annotations?: Readonly<Record<string, string>>;
}

interface RuleFile {
  readonly groups: readonly { readonly name: string; readonly rules: readonly Rule[] }[];
}

/** The rules as a rule file of Prometheus has them. */
export function ruleFile(): RuleFile {
  const text = readFileSync(join(FOLDER, "rules.yaml"), "utf8");
  return (parse(text) as { readonly spec: RuleFile }).spec;
}

interface DashboardFile {
  readonly title: string;
  readonly panels: readonly {
    readonly title: string;
    readonly targets: readonly { readonly expr: string }[];
  }[];
}

/** Returns the dashboards' queries by their location, with a value for each variable. */
export function dashboardQueries(): ReadonlyMap<string, string> {
  const folder = join(FOLDER, "dashboards");
  const files = readdirSync(folder).map(
    (name) => JSON.parse(readFileSync(join(folder, name), "utf8")) as DashboardFile,
  );
  const found = files.flatMap(({ title, panels }) =>
    panels.flatMap((panel) =>
      panel.targets.map(({ expr }, at): [string, string] => {
        const query = expr.replaceAll("$__rate_interval", "5m").replaceAll(/\$\w+/g, "any");
        return [`${title}: ${panel.title} ${at + 1}`, query];
      }),
    ),
  );
  return new Map(found);
}

const WORDS = new Set([
  ...["and", "or", "unless", "bool", "by", "without", "on", "ignoring"],
  ...["group_left", "group_right", "offset"],
]);

/** Names of the metrics in a query, each once. */
export function metricsIn(query: string): readonly string[] {
  const bare = query
    .replaceAll(/"[^"]*"/g, "")
    .replaceAll(/\{[^}]*\}|\[[^\]]*\]/g, " ")
    .replaceAll(/\b(by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)/g, " ");
  const names = [...bare.matchAll(/(?<![\w:.])[a-zA-Z_:][\w:]*(?!\s*\(|[\w:])/g)];
  return [...new Set(names.map(([name]) => name))].filter((name) => !WORDS.has(name));
}
