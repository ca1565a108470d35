// Tests that the invariants of the Git world detect each deliberate bug, in seeds that pass without.
import { expect, it } from "@jest/globals";

import { simulate } from "#controllers/runtime/testing/index.ts";

import { RAWSTOR_BUGS } from "./bugs.ts";
import { gitSimulation } from "./git.ts";

const SEEDS_MAX = 40;
const TIMEOUT_MS = 120_000;

it.each(RAWSTOR_BUGS)(
  "an operator that $name is caught by $caughtBy",
  async ({ caughtBy, saying = "", sabotage }) => {
    const isCaught = (text: string): boolean => text.startsWith(caughtBy) && text.includes(saying);
    let seed = 1;
    for (; seed <= SEEDS_MAX; seed += 1) {
      const { violations } = await simulate(gitSimulation({ seed, sabotage, stopAt: caughtBy }));
      if (violations.some(isCaught)) break;
    }
    expect(seed).toBeLessThanOrEqual(SEEDS_MAX);
    expect((await simulate(gitSimulation({ seed }))).violations).toEqual([]);
  },
  TIMEOUT_MS,
);
