// The ranges of seeds that `npm test` runs. The step "simulation" also runs a few seeds of each
// simulation in Jest.
import type { Command, DeclaredSuite } from "./suite.ts";

interface Simulation {
  /** The argument of `npm run sim`. */
  readonly subject: string;
  /** The name of its suite, which begins with the step. */
  readonly name: string;
  /** The folder in test/simulation. By default it has the name of the subject. */
  readonly folder?: string;
  /** The length of the fixed range and of the new one. */
  readonly seeds: number;
  /** The number of seeds that every run includes. */
  readonly quickSeeds: number;
}

const SIMULATIONS: readonly Simulation[] = [
  { subject: "volume", name: "sim-volume", seeds: 2_000, quickSeeds: 200 },
  {
    subject: "snapshots",
    name: "sim-volume/snapshots",
    folder: "volume/snapshots",
    seeds: 1_000,
    quickSeeds: 20,
  },
  { subject: "odgm", name: "sim-odgm", seeds: 2_000, quickSeeds: 200 },
  {
    subject: "odgm-sites",
    name: "sim-odgm/sites",
    folder: "odgm/sites",
    seeds: 110,
    quickSeeds: 5,
  },
  { subject: "calls", name: "sim-calls", seeds: 1_000, quickSeeds: 200 },
  { subject: "client", name: "sim-calls/client", seeds: 2_000, quickSeeds: 30 },
  { subject: "s3", name: "sim-s3", seeds: 500, quickSeeds: 10 },
  { subject: "operators", name: "sim-operators", seeds: 2_000, quickSeeds: 200 },
  {
    subject: "copies",
    name: "sim-operators/copies",
    folder: "operators/copies",
    seeds: 30,
    quickSeeds: 3,
  },
  { subject: "sites", name: "sim-operators/sites", seeds: 150, quickSeeds: 5 },
  { subject: "goals", name: "sim-operators/goals", seeds: 60, quickSeeds: 3 },
];

/** For each simulation: its quick seeds, its fixed seeds, and as many new ones. */
export function simulationSuites(firstNewSeed: number): readonly DeclaredSuite[] {
  return SIMULATIONS.flatMap(({ subject, name, folder = subject, seeds, quickSeeds }) => {
    const run = (start: number, count: number, ...rest: readonly string[]): Command => ({
      kind: "node",
      args: [
        "test/simulation/run/main.ts",
        subject,
        `--start=${start}`,
        `--seeds=${count}`,
        // The other core is for the other lane.
        "--workers=1",
        ...rest,
      ],
    });
    const step = name.replace(/\/.*/, "");
    const fixed: DeclaredSuite = {
      name,
      step,
      command: run(1, seeds, "--regressions"),
      tier: "regular",
      about: [`test/simulation/${folder}/suite.ts`],
      harness: ["test/simulation/run"],
      guardsData: step !== "sim-operators",
    };
    const drawn: DeclaredSuite = {
      ...fixed,
      name: `${name}/new`,
      tier: "random",
      command: run(firstNewSeed, seeds),
    };
    const command = run(1, quickSeeds, "--regressions");
    const quick: DeclaredSuite = { ...fixed, name: `${name}/quick`, tier: "quick", command };
    return [quick, fixed, drawn];
  });
}
