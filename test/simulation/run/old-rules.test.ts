// Tests that the simulations notice each of the rules that lead to long outages or wrong pages.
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
  "calls old-call-keeps-its-object": 2,
  "calls callers-take-no-turns": 7,
  "calls runner-never-pings": 5,
};

/** The invariant that each rule of the client breaks within the first twenty seeds. */
const INVARIANTS: Readonly<Record<string, string>> = {
  "retries-in-any-order": "held",
  "held-calls-race": "held",
  "ignores-ordered": "held",
  "holds-until-the-end": "pace",
  "waits-for-a-dead-connection": "settle",
  "aborts-a-silent-attempt": "deadline",
  "polls-give-up": "gave-up",
  "follows-the-token": "caller",
  "channels-never-ask": "leak",
  "feed-keeps-its-cursor": "view",
  "views-give-up": "view",
  "trusts-a-silent-channel": "stale",
  "close-leaves-the-socket": "closed",
};

const { client = [], ...others } = OLD_RULES;
const all = Object.entries(others).flatMap(([name, rules]) => rules.map(({ id }) => [name, id]));

it.each(all)("the simulation %s fails with --bug %s", (name = "", id = "") => {
  const story = name === "calls" ? ["--story", "overload"] : [];
  const args = [MAIN, name, ...story, "--seed", String(SEEDS[`${name} ${id}`]), "--bug", id];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stdout).toMatch(/^ {2}(progress|goodput|waste|turns): /m);
  expect(status).toBe(1);
});

it.each(client.map(({ id }) => id))("the simulation client fails with --bug %s", (id) => {
  const args = [MAIN, "client", "--seeds", "20", "--workers", "1", "--bug", id];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stdout).toContain(`\n  ${INVARIANTS[id]}: `);
  expect(status).toBe(1);
});
