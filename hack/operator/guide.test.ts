import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "@jest/globals";

import { readBlocks } from "./guide.ts";

const ROOT = join(import.meta.dirname, "..", "..");

/** The columns at which the cells of a line of kubectl's output begin. */
const startsOf = (line: string) => [...line.matchAll(/(?<= {3})\S/g)].map(({ index }) => index);

// The suites that follow a page need a cluster, so a row that lacks a new column would be found late.
test("every row of a table of kubectl in the docs fits its heading", () => {
  const tables = globSync(["README.md", "docs/guides/*.md"], { cwd: ROOT }).flatMap((path) =>
    readBlocks(readFileSync(join(ROOT, path), "utf8"))
      .flatMap(({ text }) => text.trimEnd().split("\n\n"))
      .filter((text) => /^NAME {3}.* AGE\n/.test(text))
      .map((text) => ({ path, lines: text.split("\n") })),
  );
  const misfits = tables.flatMap(({ path, lines: [heading = "", ...rows] }) => {
    const columns = startsOf(heading);
    const fits = (cells: number[]) =>
      cells.at(-1) === columns.at(-1) && cells.every((cell) => columns.includes(cell));
    return rows.filter((row) => !fits(startsOf(row))).map((row) => `${path}: ${row}`);
  });
  expect(tables.length).toBeGreaterThan(0);
  expect(misfits).toEqual([]);
});
