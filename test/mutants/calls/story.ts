import type { Killer } from "#hack/mutants/model.ts";

/** The test that runs the seeds of a story of the simulation. */
export function story(name: string): Killer {
  return {
    file: "test/simulation/calls/simulation.test.ts",
    test: `the story ${name} keeps the contract`,
  };
}
