// Seeds that begin with disks which stay slow. Writes must go on long before the disks recover.
import { assert } from "#api/base/index.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";

import type { Recorder } from "../recorder.ts";
import { Grid, type GridStage } from "./grid.ts";
import type { Machine } from "./machine.ts";
import { expectProgress } from "./progress.ts";
import { tuningOf } from "./run.ts";

const FIRST_GROUP = 1 as GroupId;

/** Runs one such seed, with the random faults after it, and returns its violations. */
export async function runSlowDisks(seed: number, recorder: Recorder): Promise<readonly string[]> {
  const tuning = { ...tuningOf(seed), oldShare: 0 };
  recorder.line(JSON.stringify(tuning));
  const grid = new Grid(seed, tuning, recorder);
  await grid.run({ prepare: () => undefined, tell });
  return grid.violations;
}

async function tell(stage: GridStage): Promise<void> {
  const { world, rng } = stage;
  const leaderOf = (): Machine | undefined =>
    stage.machines().find(({ process }) => process?.groups.get(FIRST_GROUP)?.isLeading);
  await world.pass(rng.next() * 1_500);
  await world.pass(1_000, () => leaderOf() !== undefined);
  const leader = leaderOf();
  assert(leader !== undefined, "a grid without faults has a leader");
  if (rng.next() < 0.5) {
    stage.count("leader-hangs");
    setSyncs([leader], 20_000, 20_000);
    await expectProgress(stage, 5_000);
  } else {
    stage.count("slow-election");
    setSyncs(stage.machines(), 700, 700);
    leader.keepDown(true);
    leader.end("kill");
    await expectProgress(stage, 10_000);
    leader.keepDown(false);
  }
  setSyncs(stage.machines(), 0.3, 2);
}

function setSyncs(machines: readonly Machine[], fromMs: number, toMs: number): void {
  for (const { backend } of machines) Object.assign(backend.speed, { fromMs, toMs });
}
