// The simulation of the object data grid. Of nine seeds two are whole Raft shard groups, one is an
// Mst partition on its shards, four are the Raft core alone and two are the Mst core alone. Every
// 36th seed is a grid that begins with slow disks, instead of a Raft core.
import { errorMessage } from "#api/base/index.ts";

import type { SeedOptions, SeedReport, Suite } from "../run/suite.ts";
import type { ClientBug } from "./clients.ts";
import { runMstGrid } from "./grid/mst-grid.ts";
import { runGrid } from "./grid/run.ts";
import { runSlowDisks } from "./grid/slow-disks.ts";
import { runMst } from "./mst.ts";
import { runRaft } from "./raft.ts";
import { Recorder } from "./recorder.ts";

const BUGS: readonly ClientBug[] = [
  "read-without-asking",
  "acknowledge-on-append",
  "run-repeated-again",
];

/** Runs one seed. Throws for an unknown bug name. */
export async function simulate(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps, bug: name, traceAll = false } = options;
  const bug = BUGS.find((each) => each === name);
  if (name !== undefined && bug === undefined) {
    throw new Error(`no such bug; there are: ${BUGS.join(", ")}`);
  }
  const recorder = new Recorder({ keepsAll: traceAll });
  const violations: string[] = [];
  const given = { seed, ...(steps === undefined ? {} : { steps }) };
  try {
    const share = seed % 9;
    if (share === 0 || share === 3) violations.push(...(await runGrid(given, recorder)));
    else if (seed % 36 === 7 && bug === undefined)
      violations.push(...(await runSlowDisks(seed, recorder)));
    else if (share === 5) violations.push(...(await runMstGrid(seed, recorder)));
    else if (share === 2 || share === 8) runMst(given, recorder);
    else violations.push(...runRaft({ ...given, ...(bug === undefined ? {} : { bug }) }, recorder));
  } catch (error) {
    // The checks during the run report a violation by throwing.
    violations.push(errorMessage(error));
  }
  const { lines: trace, faults, writes } = recorder;
  return { seed, violations, trace, faults, writes, digest: recorder.digest() };
}

/** The {@link Suite} of the grid simulation. */
export const suite: Suite = {
  faultsPerThousand: {
    crash: 200,
    damage: 200,
    cut: 200,
    stall: 200,
    change: 200,
    replaced: 100,
    "power-cut": 40,
    "power-cut-midway": 40,
    "lost-disk": 10,
    "bit-rot": 10,
    "full-disk": 40,
    "slow-disk": 40,
    "hung-disk": 10,
    "leader-hangs": 5,
    "slow-election": 5,
    "sync-fails": 6,
    "clock-jump": 40,
    members: 6,
    upgrade: 10,
    lose: 200,
    "left-out": 10,
    "begins-anew": 10,
    purged: 200,
    "version-floor": 20,
    "token-floor": 20,
    "session-read": 1_000,
    "bounded-read": 600,
    "slots-moved": 40,
    evacuated: 15,
    "damage-mended": 6,
  },
  runSeed: simulate,
};
