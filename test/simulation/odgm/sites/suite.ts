// The simulation of a grid over several sites. Of eleven seeds ten are Raft groups, each with a
// story of raft-stories.ts, and one is an Mst partition.
import { errorMessage } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import type { SeedOptions, SeedReport, Suite } from "../../run/suite.ts";
import { Grid, type GridTuning } from "../grid/grid.ts";
import { MstGrid } from "../grid/mst-grid.ts";
import { tuningOf } from "../grid/run.ts";
import { Recorder } from "../recorder.ts";
import { mstStory } from "./mst-story.ts";
import { raftStory, type RaftPlot } from "./raft-stories.ts";
import { SiteMap } from "./site-map.ts";

/**
 * The plots, chosen by the remainder of the seed. The remainder after the last plot selects Mst.
 */
const PLOTS: readonly RaftPlot[] = [
  ...(["site-cut", "site-stopped", "site-lost", "link-flaps", "other-history"] as const),
  ...(["site-cut", "site-stopped", "site-lost", "site-cut", "site-stopped"] as const),
];
/** The random faults last half as long as without sites, which leaves time for the story. */
const FAULT_SHARE = 0.5;
/** An offset of the seed, so that the links and the grid use different random numbers. */
const APART = 2_000_000_000;

/** Runs one seed. */
export async function simulateSites(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps, bug, traceAll = false } = options;
  if (bug !== undefined) throw new Error("its deliberate bugs are in `npm run mutants -- odgm`");
  const recorder = new Recorder({ keepsAll: traceAll });
  const plot = PLOTS[seed % (PLOTS.length + 1)];
  const violations: string[] = [];
  try {
    const run = plot === undefined ? runMst(seed, recorder) : runRaft(plot, seed, steps, recorder);
    violations.push(...(await run));
  } catch (cause: unknown) {
    violations.push(errorMessage(cause));
  }
  const { lines: trace, faults, writes } = recorder;
  return { seed, violations, trace, faults, writes, digest: recorder.digest() };
}

async function runMst(seed: number, recorder: Recorder): Promise<readonly string[]> {
  const map = new SiteMap(3, seededRng(seed + APART));
  recorder.line(`Mst, round trip ${map.roundTripMs} ms`);
  const grid = new MstGrid(seed, recorder);
  await grid.run(mstStory(map));
  return grid.violations;
}

async function runRaft(
  plot: RaftPlot,
  seed: number,
  steps: number | undefined,
  recorder: Recorder,
): Promise<readonly string[]> {
  const usual = tuningOf(seed, steps);
  const map = new SiteMap(usual.replicas, seededRng(seed + APART));
  const tuning: GridTuning = {
    ...usual,
    // Consecutive machines found a group, so each site has one of its replicas.
    machines: usual.groups > 1 ? 2 * map.count : map.count,
    sites: map.count,
    faultMs: usual.faultMs * FAULT_SHARE,
    faults: { ...usual.faults, beyondRepair: false },
    clients: { ...usual.clients, thinkMs: plot === "link-flaps" ? 3_000 : usual.clients.thinkMs },
    // No earlier release serves sites.
    oldShare: 0,
    hasEvents: true,
    hasPurges: false,
  };
  recorder.line(`${plot}, round trip ${map.roundTripMs} ms, ${JSON.stringify(tuning)}`);
  const grid = new Grid(seed, tuning, recorder);
  await grid.run(raftStory(plot, map, tuning.faultMs));
  return grid.violations;
}

/** The {@link Suite} of the simulation of a grid over several sites. */
export const suite: Suite = {
  faultsPerThousand: {
    "site-cut": 600,
    "site-stopped": 400,
    "site-lost": 150,
    "link-flaps": 80,
    "other-history": 80,
    "restart-while-cut": 160,
  },
  runSeed: simulateSites,
};
