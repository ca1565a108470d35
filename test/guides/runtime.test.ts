// controllers/runtime/features.md names a file and a test for each feature: all of them exist, and
// every feature has a verdict. docs/runtime.md lists the metrics that the framework has.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { createMetrics } from "#controllers/runtime/base/metrics.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const FEATURES_PAGE = "controllers/runtime/features.md";
const MANUAL_PAGE = "docs/runtime.md";

interface Row {
  readonly line: number;
  readonly section: string;
  readonly cells: readonly string[];
}

/** Rows of all tables of a page, without their heads. */
function rowsOf(page: string): readonly Row[] {
  const lines = readFileSync(join(ROOT, page), "utf8").split("\n");
  const rows: Row[] = [];
  let section = "";
  for (const [index, text] of lines.entries()) {
    if (text.startsWith("#")) section = text.replace(/^#+ /, "");
    const isHead = /^\|[-|]+\|$/.test(lines[index + 1] ?? "");
    if (!text.startsWith("|") || /^\|[-|]+\|$/.test(text) || isHead) continue;
    const cells = text
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map((cell) => cell.trim());
    rows.push({ line: index + 1, section, cells });
  }
  return rows;
}

const ROWS = rowsOf(FEATURES_PAGE);

/** Files of the repository that a cell names, each with the titles of tests quoted after it. */
function namedIn(cell: string): readonly { readonly path: string; readonly titles: string[] }[] {
  const named: { path: string; titles: string[] }[] = [];
  for (const [, code, title] of cell.matchAll(/`([^`]+)`|"([^"]+)"/g)) {
    if (title !== undefined) named.at(-1)?.titles.push(title);
    else if (code !== undefined && /^[a-z][-\w]*(\/[-.\w]+)+$/.test(code)) {
      named.push({ path: code.replace(/^runtime\//, "controllers/runtime/"), titles: [] });
    }
  }
  return named;
}

const FEATURES = ["Seeing", "Deciding when", "Writing", "Kinds and rights", "Running", "Testing"];

describe("the pages of the framework", () => {
  it("name files and tests that are there", () => {
    const missing = ROWS.flatMap(({ line, cells }) =>
      cells.flatMap(namedIn).flatMap(({ path, titles }) => {
        const file = join(ROOT, path);
        if (!existsSync(file)) return [`line ${line}: no ${path}`];
        if (titles.length === 0) return [];
        const text = readFileSync(file, "utf8");
        return titles
          .filter((title) => !text.includes(`"${title}"`))
          .map((title) => `line ${line}: no test "${title}" in ${path}`);
      }),
    );
    expect(missing).toEqual([]);
  });

  it("name them in many rows", () => {
    const named = ROWS.flatMap(({ cells }) => cells.flatMap(namedIn));
    expect(named.length).toBeGreaterThan(100);
    expect(named.flatMap(({ titles }) => titles).length).toBeGreaterThan(60);
  });

  it("give each feature a verdict, and say by what it is shown unless it is not there", () => {
    const rows = ROWS.filter(({ section }) => FEATURES.includes(section));
    expect(rows.length).toBeGreaterThan(50);
    const unclear = rows.filter(({ cells }) => {
      const [, verdict = "", how = "", shown = ""] = cells;
      const isVerdict = ["yes", "part", "no"].includes(verdict);
      return cells.length !== 4 || !isVerdict || how === "" || (verdict === "yes" && shown === "");
    });
    expect(unclear.map(({ line }) => line)).toEqual([]);
  });

  it("list the metrics that there are, with their labels", async () => {
    const said = new Map<string, readonly string[]>();
    for (const { section, cells } of rowsOf(MANUAL_PAGE)) {
      if (section !== "Metrics") continue;
      const [names = "", labels = ""] = cells;
      const plain = labels.replaceAll(/ ?\([^)]*\)/g, "");
      for (const [, name = ""] of names.matchAll(/`([^`]+)`/g)) {
        said.set(name, plain === "" ? [] : plain.split(", ").sort());
      }
    }
    const real = new Map<string, readonly string[]>();
    for (const metric of createMetrics().registry.getMetricsAsArray()) {
      const { labelNames } = metric as unknown as { readonly labelNames: readonly string[] };
      real.set(metric.name, [...labelNames].sort());
    }
    expect(Object.fromEntries(said)).toEqual(Object.fromEntries(real));
  });
});
