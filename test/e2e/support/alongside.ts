// Scenarios that mostly wait run in the background of a suite's other tests. Each one is still a
// test with its own result.
import { afterAll, beforeAll, it } from "@jest/globals";

const SCENARIO_MS = 900_000;

/**
 * Declares one test for each scenario, by its title. The scenarios run one after the other, from
 * the start of the enclosing `describe`. Call it after that block's other tests and its
 * `beforeAll`, and before its `afterAll`.
 */
export function alongside(scenarios: Readonly<Record<string, () => Promise<void>>>): void {
  let ended = Promise.resolve();
  for (const [title, scenario] of Object.entries(scenarios)) {
    let result: Promise<void>;
    beforeAll(() => {
      result = ended.then(scenario);
      // The test reports a failure, and the next scenario runs all the same.
      ended = result.catch(() => undefined);
    });
    it(title, () => result, SCENARIO_MS);
  }
  afterAll(() => ended, SCENARIO_MS);
}
