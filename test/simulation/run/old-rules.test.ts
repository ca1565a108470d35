// Tests that the simulations notice each of the rules that lead to long outages.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { OLD_RULES } from "./old-rules.ts";

const MAIN = join(import.meta.dirname, "main.ts");
/** A seed that catches each rule. */
const SEEDS: Readonly<Record<string, number>> = {
  "odgm leads-with-a-hung-disk": 7,
  "odgm election-timer-runs-during-syncs": 43,
  "calls leads-with-a-hung-disk": 3,
  "calls election-timer-runs-during-syncs": 6,
  "calls no-window": 7,
  "calls keeps-abandoned-calls": 1,
  "calls oldest-call-first": 1,
  "calls oldest-caller-first": 2,
  "calls old-call-keeps-its-object": 7,
  "calls callers-take-no-turns": 7,
  "calls runner-never-pings": 5,
};

const all = Object.entries(OLD_RULES).flatMap(([name, rules]) => rules.map(({ id }) => [name, id]));

it.each(all)("the simulation %s fails with --bug %s", (name = "", id = "") => {
  const story = name === "calls" ? ["--story", "overload"] : [];
  const args = [MAIN, name, ...story, "--seed", String(SEEDS[`${name} ${id}`]), "--bug", id];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stdout).toMatch(/^ {2}(progress|goodput|waste|turns): /m);
  expect(status).toBe(1);
});
