// Rollouts with a fault in the method `pay`. A fault of the new version must be rolled back, and
// any other fault must not.
import type { Dice } from "#controllers/runtime/testing/index.ts";

import { RolloutWorld, type Method } from "./rollout-world.ts";

interface Case extends Partial<Method> {
  /** The message of the rollback; undefined if the version must stay. */
  readonly message?: RegExp;
  /** Set if the case is also decided for pods that do not name their revision. */
  readonly needsNoRevision?: true;
  /** The load of a healthy method, if the case depends on it. */
  readonly otherRps?: number;
}

function casesOf(dice: Dice): Readonly<Record<string, Case>> {
  const message = /% of calls failed in pay/;
  // Early enough to be scraped while the old pods serve.
  const from = dice.int(1, 80);
  const until = from + dice.pick([2, 20, 1_000]);
  const share = dice.pick([0.3, 1]);
  return {
    broken: {
      failedShare: ({ isNew }) => Number(isNew),
      // The share of all calls may tell before that of the method does.
      message: /% of calls failed (in pay|\(0 % before the edit)/,
      needsNoRevision: true,
    },
    "partly broken": { failedShare: ({ isNew }) => (isNew ? 0.5 : 0.01), rps: 20, message },
    "rare and broken": {
      failedShare: ({ isNew }) => Number(isNew),
      rps: 0.1,
      otherRps: 5,
      message,
    },
    "broken sender": {
      failedShare: ({ second, isPromoted }) => (isPromoted ? 1 : Number(second > 10) / 3),
      rps: 5,
      message,
    },
    slow: { isSlow: ({ isNew }) => isNew, isStored: false, otherRps: 0, message: /took over/ },
    outage: { failedShare: ({ second }) => Number(second >= from), needsNoRevision: true },
    "short or partial outage": {
      failedShare: ({ second }) => (second >= from && second < until ? share : 0),
    },
    "broken after promotion": { failedShare: ({ isPromoted }) => Number(isPromoted), message },
    "slow provider": { isSlow: ({ second }) => second >= from },
    "bad input": { failedShare: () => 0.04, isStored: true },
    fix: { failedShare: ({ isNew }) => (isNew ? 0.1 : 1), needsNoRevision: true },
  };
}

/** Runs every case once, with a random load, size and scrape interval. */
export function simulateRollouts(dice: Dice): {
  readonly lines: readonly string[];
  readonly violations: readonly string[];
} {
  const lines: string[] = [];
  const violations: string[] = [];
  for (const [name, given] of Object.entries(casesOf(dice))) {
    const { message, needsNoRevision, otherRps = dice.pick([0, 1_000]), ...fault } = given;
    const rollout = {
      methods: [
        { name: "read", rps: otherRps, isStored: false },
        { name: "pay", rps: dice.pick([1, 5, 50]), isStored: dice.chance(0.5), ...fault },
      ],
      pods: dice.int(1, 4),
      scrapeSeconds: dice.pick([5, 15, 30, 60]),
      isNamed: needsNoRevision !== true || dice.chance(0.5),
    };
    const world = new RolloutWorld(rollout, dice.fork());
    const plan = world.run();
    const end = plan === undefined ? "stays" : (plan.regression ?? "never ends");
    const when = `at ${world.second} s, promoted at ${world.promotedSecond ?? "no time"}`;
    const line = `rollout "${name}": ${end}, ${when}, ${JSON.stringify(rollout)}`;
    lines.push(line);
    const isLate = name === "broken" && rollout.isNamed && world.promotedSecond !== undefined;
    if (isLate || !(message ?? /^stays$/).test(end)) violations.push(line);
  }
  return { lines, violations };
}
