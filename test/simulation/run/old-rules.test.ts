// Tests that the simulations notice each of the rules that lead to long outages.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { OLD_RULES } from "./old-rules.ts";

const MAIN = join(import.meta.dirname, "main.ts");
/** These seeds have each plot at least once. */
const SEEDS: Readonly<Record<string, readonly string[]>> = {
  calls: ["--story", "overload", "--seeds", "7"],
  odgm: ["--start", "7", "--seeds", "80"],
};

const all = Object.entries(OLD_RULES).flatMap(([name, rules]) => rules.map(({ id }) => [name, id]));

it.each(all)("the simulation %s fails with --bug %s", (name = "", id = "") => {
  const args = [MAIN, name, ...(SEEDS[name] ?? []), "--bug", id, "--workers", "1"];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stdout).toMatch(/^ {2}(progress|goodput|waste|turns): /m);
  expect(status).toBe(1);
});
