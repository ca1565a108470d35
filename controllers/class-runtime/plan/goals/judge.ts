// Compares a function's call metrics with its goals. Calls that end in a system error count as
// late, so that fast errors cannot satisfy a latency goal.

import type { CallFigures } from "./figures.ts";

/** A function's goals, as in its `requirements`; undefined where it has none. */
export interface Goals {
  readonly latencyMs: number | undefined;
  readonly throughputRps: number | undefined;
  readonly availability: number | undefined;
  readonly backgroundDelayMs?: number | undefined;
}

/**
 * The result of comparing the metrics with one goal.
 * - Missed: the goal is not met, and more pods may help.
 * - Met: the goal is met without headroom, so the pod count should stay.
 * - Easy: the goal is met with headroom, or there is too little load to miss it; fewer pods may do.
 * - Unknown: a metric that the goal needs is missing.
 */
export interface Verdict {
  readonly kind: "Missed" | "Met" | "Easy" | "Unknown";
  /**
   * For Missed, the estimated factor by which the pods must grow, above 1. For other kinds it is at
   * most 1 and only orders the verdicts.
   */
  readonly factor: number;
  /** The measured value and the goal, for status, such as "p95 180 ms, goal 100 ms". */
  readonly summary: string;
  /** Set if the goal that is missed is that of background work. */
  readonly isBackground?: true;
}

/** Share of calls that may exceed the latency goal, which applies to the 95th percentile. */
const LATE_SHARE = 0.05;
/** Up to this share of late calls, the latency goal counts as met with headroom. */
const EASY_SHARE = LATE_SHARE / 2;
/** Up to this share of its goal, the delay of background work counts as met with headroom. */
const EASY_DELAY = 0.5;
/** Minimum number of calls per minute for a meaningful percentile or baseline. */
export const CALLS_MIN = 20;
/** The availability goal counts as missed only from this many failures in five minutes. */
const FAILURES_MIN = 3;
/**
 * With more calls in flight per pod than this, calls are assumed to be queueing. Low throughput
 * counts as a missed goal only while calls queue; otherwise it just reflects low demand.
 */
const WAITING_PER_POD = 2;

/** True if the function has any goal. */
export function hasGoals(goals: Goals): boolean {
  return Object.values(goals).some((goal) => goal !== undefined);
}

/** Returns one verdict per goal, the worst first; an empty list if there are no goals. */
export function judgeGoals(goals: Goals, given: CallFigures, pods: number): readonly Verdict[] {
  // A gateway cannot tell whether a call whose caller has left was shed, so it counts only some.
  const seen = { ...given, failedRps: Math.max(given.failedRps ?? 0, given.shedRps ?? 0) };
  const { latencyMs, throughputRps, availability, backgroundDelayMs } = goals;
  const verdicts = [
    ...(latencyMs === undefined ? [] : [judgeLatency(latencyMs, seen)]),
    ...(throughputRps === undefined ? [] : [judgeThroughput(throughputRps, seen, pods)]),
    ...(availability === undefined ? [] : [judgeAvailability(availability, seen)]),
    ...(backgroundDelayMs === undefined ? [] : [judgeDelay(backgroundDelayMs, seen)]),
  ];
  const rank = { Missed: 0, Unknown: 1, Met: 2, Easy: 3 };
  return verdicts.toSorted((a, b) => rank[a.kind] - rank[b.kind] || b.factor - a.factor);
}

function judgeLatency(goalMs: number, seen: CallFigures): Verdict {
  const goal = `goal ${goalMs} ms`;
  const { okRps, failedRps = 0, latencyMs } = seen;
  if (okRps === undefined)
    return { kind: "Unknown", factor: 1, summary: `latency unknown, ${goal}` };
  const calls = okRps + failedRps;
  if (calls * 60 < CALLS_MIN) {
    return { kind: "Easy", factor: 0, summary: `too few calls to measure latency, ${goal}` };
  }
  const p95 = latencyMs === undefined ? "latency unknown" : `p95 ${formatFigure(latencyMs)} ms`;
  const late = lateShare(goalMs, seen);
  if (late === undefined) return { kind: "Unknown", factor: 1, summary: `${p95}, ${goal}` };
  const isLate = late > LATE_SHARE;
  // Without a count of slow calls, `late` only stands for a verdict and is no measurement.
  const share = seen.slowRps === undefined ? "" : `, ${percent(late)} of calls late`;
  const summary = `${p95}, ${goal}${isLate ? share + describeFailures(failedRps, calls) : ""}`;
  if (!isLate) return { kind: late <= EASY_SHARE ? "Easy" : "Met", factor: late, summary };
  // If failures made the calls late, the p95 may be within its goal; `1 + late` covers that case.
  return { kind: "Missed", factor: Math.max(1 + late, (latencyMs ?? 0) / goalMs), summary };
}

function describeFailures(failedRps: number, calls: number): string {
  return failedRps / calls > LATE_SHARE ? `, ${percent(failedRps / calls)} failed` : "";
}

/** The share of calls that were late or failed; undefined if the metrics do not tell. */
function lateShare(
  goalMs: number,
  { okRps = 0, failedRps = 0, slowRps, latencyMs }: CallFigures,
): number | undefined {
  const calls = okRps + failedRps;
  // Slow failures are counted in both rates, so take the larger rate instead of the sum.
  if (slowRps !== undefined) return Math.min(1, Math.max(slowRps, failedRps) / calls);
  if (latencyMs === undefined) return okRps === 0 ? 1 : undefined;
  // Only the p95 is known. Map it to a share that gives the verdict Missed, Met or Easy.
  return latencyMs > goalMs ? LATE_SHARE * 2 : latencyMs > goalMs * 0.8 ? LATE_SHARE : 0;
}

function judgeThroughput(goalRps: number, seen: CallFigures, pods: number): Verdict {
  const { okRps, refusedRps = 0, inFlight } = seen;
  const goal = `goal ${goalRps}/s`;
  if (okRps === undefined) return { kind: "Unknown", factor: 1, summary: `calls unknown, ${goal}` };
  const served = okRps + refusedRps;
  const summary = `${formatFigure(served)} calls/s, ${goal}`;
  if (served >= goalRps) return { kind: "Met", factor: goalRps / served, summary };
  if (inFlight === undefined) return { kind: "Unknown", factor: 1, summary };
  const isQueueing = inFlight > pods * WAITING_PER_POD || (seen.shedRps ?? 0) > 0;
  if (!isQueueing) return { kind: "Easy", factor: 0, summary };
  const factor = served === 0 ? 2 : goalRps / served;
  return { kind: "Missed", factor, summary: `${summary}, ${formatFigure(inFlight)} calls wait` };
}

function judgeAvailability(goal: number, seen: CallFigures): Verdict {
  const { availability, failures = 0 } = seen;
  const wanted = `goal ${goal}`;
  if (availability === undefined) {
    // Availability is undefined without calls in the last five minutes, but then none has failed.
    const quiet = seen.okRps === 0;
    return quiet
      ? { kind: "Easy", factor: 0, summary: `no calls to measure availability, ${wanted}` }
      : { kind: "Unknown", factor: 1, summary: `availability unknown, ${wanted}` };
  }
  const summary = `availability ${availability.toFixed(5).replace(/\.?0+$/, "")}, ${wanted}`;
  if (availability >= goal) return { kind: "Easy", factor: 0, summary };
  if (failures < FAILURES_MIN) return { kind: "Met", factor: 1, summary };
  return { kind: "Missed", factor: 1 + (goal - availability), summary };
}

function judgeDelay(goalMs: number, { backgroundDelayMs: delayMs }: CallFigures): Verdict {
  const goal = `goal ${goalMs} ms`;
  if (delayMs === undefined)
    return { kind: "Unknown", factor: 1, summary: `background delay unknown, ${goal}` };
  const summary = `background delay ${formatFigure(delayMs)} ms, ${goal}`;
  const factor = delayMs / goalMs;
  if (factor > 1) return { kind: "Missed", factor, summary, isBackground: true };
  return { kind: factor > EASY_DELAY ? "Met" : "Easy", factor, summary };
}

/** Formats a metric for a message: two significant digits, or a whole number from 100 up. */
export function formatFigure(value: number): string {
  return value >= 100 ? String(Math.round(value)) : String(Number(value.toPrecision(2)));
}

/** Formats a share between 0 and 1 as a percentage, such as "12 %". */
export function percent(share: number): string {
  return `${formatFigure(share * 100)} %`;
}
