// docs/runtime.md lists the metrics that the framework has.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { createMetrics } from "#controllers/runtime/base/metrics.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const MANUAL_PAGE = "docs/runtime.md";

interface Row {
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
    rows.push({ section, cells });
  }
  return rows;
}

describe("the pages of the framework", () => {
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
