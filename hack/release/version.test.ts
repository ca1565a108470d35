import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { VERSION } from "#api/base/index.ts";

it.each(["package.json", "package-lock.json"])("%s has the version of the programs", (file) => {
  const text = readFileSync(join(import.meta.dirname, "..", "..", file), "utf8");
  expect(JSON.parse(text)).toMatchObject({ version: VERSION });
});
