// One seed of each story, for the deliberate bugs of test/mutants/odgm/sites.ts. Many more:
// `npm run sim -- odgm-sites`.
import { describe, expect, it } from "@jest/globals";

import { simulateSites } from "./suite.ts";

const TIMEOUT_MS = 120_000;

describe("a grid over several sites", () => {
  it.each([
    ["writes while a site is cut off", 11, "site-cut"],
    ["writes while a site is stopped", 1, "site-stopped"],
    ["writes after a site is lost", 2, "site-lost"],
    ["returns leadership after 30 healthy seconds", 3, "link-flaps"],
    ["takes in no store of another history", 4, "other-history"],
    ["serves Mst data in a site that restarts while it is cut off", 10, "restart-while-cut"],
  ])(
    "%s",
    async (_what, seed, fault) => {
      const { violations, faults } = await simulateSites({ seed });
      expect(violations).toEqual([]);
      expect(faults[fault]).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );

  it(
    "replays a seed exactly",
    async () => {
      const first = await simulateSites({ seed: 5, traceAll: true });
      expect(await simulateSites({ seed: 5, traceAll: true })).toEqual(first);
    },
    TIMEOUT_MS,
  );
});
