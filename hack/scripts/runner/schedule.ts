// Applies the time budget. Before each phase, the time that is left is promised to the remaining
// suites in the order of their rank. A suite starts only if it is expected to end without taking
// time that is promised to a later phase, or to a suite of its lane that ranks before it.
import type { Selected } from "./select.ts";
import { PHASES, type Group } from "./steps.ts";
import type { Suite } from "./suite.ts";
import type { Skip } from "./tally.ts";

/** Expected time to build the images, start the shared cluster and install the system. */
export const CLUSTER_UP_SECONDS = 150;
/** A batch that is not required is stopped once it exceeds its share of the budget by this time. */
export const OVERRUN_SECONDS = 300;
/** Test files share a Jest process up to this expected time, which saves its start for each. */
const BATCH_SECONDS = 120;
const OVER_BUDGET = "no time left in the budget; a later run makes it up";

/** A suite with its place in the schedule. */
export interface Planned extends Selected {
  /** The suite's priority. Lower ranks get time first, and required suites have the lowest. */
  readonly rank: number;
  /** Whether time is reserved for the suite. Other suites run only if time is left. */
  readonly isPromised: boolean;
}

/** Lanes that run at the same time. */
export interface Phase {
  readonly lanes: readonly (readonly Planned[])[];
  /** The time that is reserved for later phases. */
  readonly reservedSeconds: number;
}

/** The steps of a lane, and their expected time. */
interface Lane {
  readonly steps: readonly string[];
  readonly seconds: number;
}

const EMPTY_LANE: Lane = { steps: [], seconds: 0 };

/** Suites of one step that run in one process. */
export interface Batch {
  readonly suites: readonly [Selected, ...Selected[]];
  /** The expected duration, including the start of the shared cluster if it is down. */
  readonly seconds: number;
  /** The batch is stopped after this time, which may be infinite. */
  readonly limitSeconds: number;
}

/**
 * The phases of these suites, which are given most urgent first. The caller runs each phase before
 * it asks for the next, so that each is planned by the clock and with the suites that can run.
 */
export function* inPhases(
  suites: () => readonly Selected[],
  secondsLeft: () => number,
): Generator<Phase> {
  for (const [at, phase] of PHASES.entries()) {
    const planned = promise(inSteps(suites(), PHASES.slice(at).flat(2)), secondsLeft());
    const promised = planned.filter(({ isPromised }) => isPromised);
    const lanes = lanesOf(phase, promised).map(({ steps }) =>
      inRunningOrder(inSteps(planned, steps)),
    );
    const later = inSteps(promised, PHASES.slice(at + 1).flat(2));
    yield {
      lanes: lanes.filter(({ length }) => length > 0),
      reservedSeconds: runSeconds(later),
    };
  }
}

function promise(suites: readonly Selected[], secondsLeft: number): readonly Planned[] {
  const promised: Selected[] = [];
  const ranked = suites.toSorted((a, b) => Number(b.isRequired) - Number(a.isRequired));
  return ranked.map((suite, rank) => {
    const isPromised = suite.isRequired || runSeconds([...promised, suite]) <= secondsLeft;
    if (isPromised) promised.push(suite);
    return { ...suite, rank, isPromised };
  });
}

/** Promised suites first; among them those of the shared cluster, so that it starts only once. */
function inRunningOrder(lane: readonly Planned[]): readonly Planned[] {
  const groupOf = ({ isPromised, cluster }: Planned): number =>
    (isPromised ? 0 : 2) + (cluster === "shared" ? 0 : 1);
  return lane.toSorted((a, b) => groupOf(a) - groupOf(b));
}

/**
 * The batches of a lane. The caller runs each one before it asks for the next, so that
 * `secondsLeft` is read at the moment of each decision. Suites that do not fit go to `skip`; a
 * shorter one behind them may still fit.
 */
export function* batchesOf(
  lane: readonly Planned[],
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
    const suites: Batch["suites"] = open === undefined ? [suite] : [...open.suites, suite];
    const seconds: number = (open?.seconds ?? 0) + setUp + suite.seconds;
    const urgent = lane.slice(at + 1).filter((one) => one.isPromised && one.rank < suite.rank);
    const keptSeconds = isShared ? workSeconds(urgent) : laneSeconds(urgent);
    const share = suite.isRequired ? Infinity : secondsLeft() - keptSeconds;
    if (seconds <= share) {
      open = { suites, seconds, limitSeconds: share + OVERRUN_SECONDS };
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
  const budgetLeft = (): number => budgetSeconds - seconds;
  for (const { lanes, reservedSeconds } of inPhases(() => suites, budgetLeft)) {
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
  if (suite.step !== first.step || suite.isRequired !== first.isRequired) return false;
  const isFile = suite.command.kind === "jest" && (first.cluster ?? suite.cluster) === undefined;
  return isFile && seconds + suite.seconds <= BATCH_SECONDS;
}

function inSteps<One extends Suite>(suites: readonly One[], steps: readonly string[]): One[] {
  return suites.filter(({ step }) => steps.includes(step));
}

/** The expected time of a run of these suites. Each phase takes as long as its longest lane. */
export function runSeconds(suites: readonly Suite[]): number {
  return sum(PHASES.map((phase) => Math.max(...lanesOf(phase, suites).map((one) => one.seconds))));
}

/**
 * Divides the groups of a phase between two lanes, one for each core of a small machine. The first
 * group, which has the clusters, is in the first lane. The others go to the shorter lane, longest
 * first.
 */
function lanesOf(groups: readonly Group[], suites: readonly Suite[]): readonly Lane[] {
  const [first = EMPTY_LANE, ...others] = groups.map((steps): Lane => ({
    steps,
    seconds: laneSeconds(inSteps(suites, steps)),
  }));
  const lanes: [Lane, Lane] = [first, EMPTY_LANE];
  for (const { steps, seconds } of others.toSorted((a, b) => b.seconds - a.seconds)) {
    const at = lanes[0].seconds < lanes[1].seconds ? 0 : 1;
    lanes[at] = { steps: [...lanes[at].steps, ...steps], seconds: lanes[at].seconds + seconds };
  }
  return lanes;
}

function laneSeconds(lane: readonly Suite[]): number {
  const setUp = lane.some(({ cluster }) => cluster === "shared") ? CLUSTER_UP_SECONDS : 0;
  return setUp + workSeconds(lane);
}

function workSeconds(suites: readonly Suite[]): number {
  return sum(suites.map(({ seconds }) => seconds));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
