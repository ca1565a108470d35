// Runs the selected suites within the time budget. The clock and the programs are arguments, so
// that tests can drive a whole run.
import { batchesOf, inPhases, type Batch, type Planned } from "./schedule.ts";
import type { Selected } from "./select.ts";
import { closingLine, type Counts, type Skip, type StepResult } from "./tally.ts";

/** The clock and the programs that a run uses. */
export interface RunPorts {
  /** The time since the run began, including installing and building. */
  elapsedSeconds(): number;
  /** Undefined if the shared cluster did not start. The first lane has the clusters. */
  run(batch: Batch, isFirstLane: boolean): Promise<Counts | undefined>;
  /** The suites whose needs the machine meets. Only the first phase does not wait for it. */
  readonly possible: Promise<readonly Selected[]>;
  say(line: string): void;
  /** Once it aborts, nothing more starts and the running batches have no result. */
  readonly ended: AbortSignal;
}

/** The results of running the suites. */
export interface Outcome {
  readonly results: readonly StepResult[];
  readonly skips: readonly Skip[];
}

/** Runs as many of the suites as the budget allows. They are given most urgent first. */
export async function runPhases(
  suites: readonly Selected[],
  budgetSeconds: number,
  ports: RunPorts,
): Promise<Outcome> {
  const results: StepResult[] = [];
  const skips: Skip[] = [];
  const runBatch = async (batch: Batch, isFirstLane: boolean): Promise<void> => {
    const [{ step }] = batch.suites;
    const names = batch.suites.map(({ name }) => name);
    const startSeconds = ports.elapsedSeconds();
    ports.say(`\n== minute ${Math.floor(startSeconds / 60)}: ${names.join(", ")} ==`);
    const counts = await ports.run(batch, isFirstLane);
    if (ports.ended.aborted) return;
    if (counts === undefined) {
      skips.push(...names.map((name) => ({ name, reason: "the cluster did not start" })));
      return;
    }
    const seconds = ports.elapsedSeconds() - startSeconds;
    results.push({ ...counts, step, seconds, expectedSeconds: batch.seconds });
    ports.say(`== ${step}: ${closingLine([counts])}, ${seconds.toFixed(1)} s ==`);
  };
  const budgetLeft = (): number => budgetSeconds - ports.elapsedSeconds();
  let possible = suites;
  for (const { lanes, reservedSeconds } of inPhases(() => possible, budgetLeft)) {
    const secondsLeft = (): number => budgetLeft() - reservedSeconds;
    const runLane = async (lane: readonly Planned[], at: number): Promise<void> => {
      for (const batch of batchesOf(lane, secondsLeft, (skip) => void skips.push(skip))) {
        if (ports.ended.aborted) return;
        await runBatch(batch, at === 0);
      }
    };
    [possible] = await Promise.all([ports.possible, ...lanes.map(runLane)]);
  }
  return { results, skips };
}
