// Applies the time budget. Suites start in a fixed order, and each decision reads the clock. A
// suite starts only if it, and the required suites after it, are expected to end within the budget.
import type { Selected } from "./select.ts";
import { PHASES } from "./steps.ts";
import type { Skip } from "./tally.ts";

/** Expected time to build the images, start the shared cluster and install the system. */
export const CLUSTER_UP_SECONDS = 150;
/** Test files share a Jest process up to this expected time, which saves its start for each. */
const BATCH_SECONDS = 120;
const OVER_BUDGET = "no time left in the budget; raise --minutes or use --all";

/** Lanes that run at the same time. */
export interface Phase {
  readonly lanes: readonly (readonly Selected[])[];
  /** Expected time of the required suites of all later phases. */
  readonly reservedSeconds: number;
}

/** Suites of one step that run in one process. */
export interface Batch {
  readonly suites: readonly [Selected, ...Selected[]];
  /** Expected, including the start of the shared cluster if it is down. */
  readonly seconds: number;
}

/** The phases that have any of these suites. */
export function inPhases(suites: readonly Selected[]): readonly Phase[] {
  const laneOf = (steps: readonly string[]): readonly Selected[] =>
    steps.flatMap((step) => suites.filter((suite) => suite.step === step));
  const phases = PHASES.map((lanes) => lanes.map(laneOf).filter(({ length }) => length > 0)).filter(
    ({ length }) => length > 0,
  );
  const required = phases.map((lanes) =>
    Math.max(...lanes.map((lane) => requiredSeconds(lane, false))),
  );
  return phases.map((lanes, at) => ({ lanes, reservedSeconds: sum(required.slice(at + 1)) }));
}

/**
 * The batches of a lane. The caller runs each one before it asks for the next, so that
 * `secondsLeft` is read at the moment of each decision. Suites that do not fit go to `skip`; a
 * shorter one behind them may still fit.
 */
export function* batchesOf(
  lane: readonly Selected[],
  secondsLeft: () => number,
  skip: (skip: Skip) => void,
): Generator<Batch> {
  let isClusterUp = false;
  let open: Batch | undefined;
  for (const [at, suite] of lane.entries()) {
    if (open !== undefined && !canJoin(open, suite)) {
      yield open;
      open = undefined;
    }
    const isShared = suite.cluster === "shared";
    const setUp = isShared && !isClusterUp ? CLUSTER_UP_SECONDS : 0;
    const seconds: number = (open?.seconds ?? 0) + setUp + suite.seconds;
    const reserved = requiredSeconds(lane.slice(at + 1), isShared);
    if (suite.isRequired || seconds + reserved <= secondsLeft()) {
      open = { suites: open === undefined ? [suite] : [...open.suites, suite], seconds };
      // The shared cluster is removed before any suite that does not use it.
      isClusterUp = isShared;
    } else {
      skip({ name: suite.name, reason: OVER_BUDGET });
    }
  }
  if (open !== undefined) yield open;
}

/** The run as it would go if every suite took its expected time. */
export function forecast(
  suites: readonly Selected[],
  budgetSeconds: number,
): {
  readonly run: readonly Selected[];
  readonly skips: readonly Skip[];
  readonly seconds: number;
} {
  const run: Selected[] = [];
  const skips: Skip[] = [];
  let seconds = 0;
  for (const { lanes, reservedSeconds } of inPhases(suites)) {
    const startSeconds = seconds;
    for (const lane of lanes) {
      let clock = startSeconds;
      const secondsLeft = (): number => budgetSeconds - reservedSeconds - clock;
      for (const batch of batchesOf(lane, secondsLeft, (skip) => void skips.push(skip))) {
        run.push(...batch.suites);
        clock += batch.seconds;
      }
      seconds = Math.max(seconds, clock);
    }
  }
  return { run, skips, seconds };
}

function canJoin({ suites: [first], seconds }: Batch, suite: Selected): boolean {
  const isFile = suite.command.kind === "jest" && suite.cluster === undefined;
  return isFile && suite.step === first.step && seconds + suite.seconds <= BATCH_SECONDS;
}

function requiredSeconds(lane: readonly Selected[], isClusterUp: boolean): number {
  const required = lane.filter(({ isRequired }) => isRequired);
  const needsCluster = !isClusterUp && required.some(({ cluster }) => cluster === "shared");
  return sum(required.map(({ seconds }) => seconds)) + (needsCluster ? CLUSTER_UP_SECONDS : 0);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
