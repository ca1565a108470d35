// The reference of the chart's values, from the descriptions that also make its values.yaml.

import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

import type { Manifest } from "#hack/release/chart/manifest.ts";
import { PRODUCTION_FILE, STRICT_SETTINGS } from "#hack/release/chart/production.ts";
import type { Group, Value } from "#hack/release/chart/schema.ts";
import { PARTS } from "#hack/release/chart/templates.ts";
import { valuesOf } from "#hack/release/chart/values.ts";
import { objectsOf } from "#hack/release/config.ts";

import { asList } from "../crd/schema.ts";
import { repositoryRoot } from "../generator.ts";
import { page, prose, table } from "./markdown.ts";

const INTRODUCTION =
  "These are all values of the chart that [Install](../guides/install.md) builds. Helm refuses a " +
  "misspelt name. `REGISTRY` and `VERSION` stand for those of your release.";

/**
 * The values of the chart. Their defaults come from the files of config/ without kustomize, which
 * adds only namespaces and labels there, so that generating needs no kubectl.
 */
export async function readChartValues(): Promise<Group> {
  const objects: Manifest[] = [];
  for (const folder of Object.values(PARTS).flatMap(({ folders }) => folders)) {
    const path = join(repositoryRoot, "config", folder);
    for (const name of await readdir(path)) {
      if (!name.endsWith(".yaml") || name === "kustomization.yaml") continue;
      objects.push(...objectsOf(await readFile(join(path, name), "utf8")));
    }
  }
  return valuesOf({ registry: "REGISTRY", version: "VERSION" }, objects);
}

/** One table for the single values, one for each group, and one for the stricter settings. */
export function renderHelmPage({ values }: Group): string {
  const headers = ["Value", "Default", "Description"];
  const entries = Object.entries(values);
  const singles = entries.flatMap(([name, one]) => ("values" in one ? [] : rowsOf(name, one)));
  const groups = entries.flatMap(([name, one]) =>
    "values" in one
      ? [`## \`${name}\``, prose(one.describe), table(headers, rowsOf(name, one))]
      : [],
  );
  const strict = STRICT_SETTINGS.map(({ name, value, effect }) => [
    `\`${name}\``,
    `\`${JSON.stringify(value)}\``,
    prose(effect),
  ]);
  return page("Helm values", "hack/release/chart", [
    INTRODUCTION,
    "## General",
    table(headers, singles),
    ...groups,
    "## Production values",
    `\`${PRODUCTION_FILE}\`, in the chart and in the release, has these stricter settings.`,
    table(["Value", "Set to", "Effect"], strict),
  ]);
}

function rowsOf(path: string, one: Value | Group): readonly (readonly string[])[] {
  if ("values" in one) {
    return Object.entries(one.values).flatMap(([name, inner]) => rowsOf(`${path}.${name}`, inner));
  }
  const choices = asList(one.schema["enum"]).map((choice) => `\`${JSON.stringify(choice)}\``);
  const oneOf = choices.length === 0 ? "" : ` One of ${choices.join(", ")}.`;
  return [[`\`${path}\``, `\`${JSON.stringify(one.default)}\``, prose(one.describe) + oneOf]];
}
