// Goals with a real Prometheus: short forms of two scenarios of `npm run bench -- goals`, side by
// side. The scenarios throw when a promise is broken.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { BAD_VERSIONS, badVersions, outage } from "./support/goals/scenarios.ts";
import { Subject } from "./support/goals/subject.ts";
import { openWorld, type World } from "./support/world.ts";

const DEADLINE_MS = 900_000;

let world: World;

beforeAll(async () => {
  world = await openWorld("e2e-goals");
}, 600_000);

afterAll(() => world.dispose(), 300_000);

it.concurrent(
  "more load gets more pods until the goal is met again, and they stay while Prometheus is away",
  async () => {
    const { step } = await Subject.run(world, "goals-load", (subject) => outage(subject, 0));
    process.stderr.write(`goals: met again after ${step.seconds} s with ${step.to} pods\n`);
    expect(step.from).toBe(1);
    expect(step.to).toBeLessThanOrEqual(4);
  },
  DEADLINE_MS,
);

it.concurrent(
  "a version whose calls fail is rolled back",
  async () => {
    const [figures] = await Subject.run(world, "goals-version", (subject) =>
      badVersions(subject, [BAD_VERSIONS.failing]),
    );
    process.stderr.write(`goals: rolled back after ${figures?.seconds} s\n`);
    expect(figures?.message).toContain("the last good version runs until the next edit");
  },
  DEADLINE_MS,
);
