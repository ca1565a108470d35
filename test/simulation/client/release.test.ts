// Tests that the simulation finds the faults of a released client that has them.
import { expect, it } from "@jest/globals";

import { sourcesAt } from "#test/support/release-at.ts";
import type { Release } from "#test/support/releases.ts";

import { runSeeds } from "../run/runner.ts";

const SEEDS = 20;

it("fails on a client that reorders writes, freezes views and serves former users", async () => {
  const sources = await sourcesAt("e8df070d" satisfies Release);
  const { failed } = await runSeeds({
    suite: "client",
    start: 1,
    seeds: SEEDS,
    workers: 1,
    sources,
  });
  const found = failed.flatMap(({ violations }) => violations.map((text) => text.split(":")[0]));
  expect(found).toEqual(expect.arrayContaining(["order", "view", "leak", "caller", "settle"]));
  // It fails for none of its missing methods, and passes where it meets no such fault.
  expect(found).not.toContain("crash");
  expect(failed.length).toBeLessThan(SEEDS);
}, 120_000);
