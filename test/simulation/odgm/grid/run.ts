// Chooses the grid for a seed. Most grids are small, some are large, and some suffer irreparable
// faults.
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import type { Recorder } from "../recorder.ts";
import { Grid, type GridTuning } from "./grid.ts";

/** One in LARGE_EVERY seeds is large, and one in BEYOND_EVERY suffers irreparable faults. */
const LARGE_EVERY = 60;
const BEYOND_EVERY = 12;
/** The seeds with these remainders by 7 purge. */
const PURGING = [0, 4];
/** An offset of the seed, so that choosing a grid and running it use different random numbers. */
const APART = 3_000_000_000;

/** Returns the simulation parameters for this seed. */
export function tuningOf(seed: number, steps?: number): GridTuning {
  const rng = seededRng(seed + APART);
  const pick = (count: number): number => Math.floor(rng.next() * count);
  const isLarge = pick(LARGE_EVERY) === 0;
  const beyondRepair = pick(BEYOND_EVERY) === 0;
  const groups = isLarge ? 3 : pick(3) === 0 ? 2 : 1;
  const replicas = isLarge && pick(2) === 0 ? 5 : 3;
  const faultMs = steps ?? (isLarge ? 12_000 : 1_500 + pick(3_500));
  const tuning = {
    machines: replicas + pick(2),
    groups,
    replicas,
    faultMs,
    faults: { everyMs: 80 + pick(600), share: [0.15, 0.4, 1][pick(3)] ?? 1, beyondRepair },
    clients: {
      clients: 3 + pick(isLarge ? 6 : 3),
      objects: 2 + pick(isLarge ? 20 : 5),
      padding: pick(4) === 0 ? 400 : 0,
      thinkMs: 60 + pick(200),
    },
    group: {
      logEntriesMax: 12 + pick(80),
      digestEntries: 10 + pick(40),
      leaseReads: pick(2) === 0,
      quiesceTicks: [0, 12, 40][pick(3)] ?? 0,
      smallPortions: seed % 2 === 0,
    },
    waitsForPlan: pick(3) === 0,
    oldShare: [0, 0.5, 1][pick(3)] ?? 0,
    drift: pick(2) === 0 ? 0 : 0.02,
  };
  if (PURGING.includes(seed % 7)) {
    // Purges need the newest release, and a leader that lasts for a few passes between faults.
    const faults = { ...tuning.faults, everyMs: tuning.faults.everyMs + 500 };
    const calmer = { faults, faultMs: steps ?? faultMs + 4_000, oldShare: 0 };
    return { ...tuning, ...calmer, hasPurges: true, hasEvents: false };
  }
  // The previous release has no events, so writes trigger no function while it takes part.
  return { ...tuning, hasPurges: false, hasEvents: tuning.oldShare === 0 && seed % 2 === 0 };
}

/** Runs one simulation and returns its violations. */
export async function runGrid(
  options: { readonly seed: number; readonly steps?: number },
  recorder: Recorder,
): Promise<readonly string[]> {
  const tuning = tuningOf(options.seed, options.steps);
  recorder.line(JSON.stringify(tuning));
  const grid = new Grid(options.seed, tuning, recorder);
  await grid.run();
  return grid.violations;
}
