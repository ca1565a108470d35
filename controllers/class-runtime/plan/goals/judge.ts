// Whether a function reaches its goals, in one sentence that puts what was seen beside what is
// wanted. Calls that failed in the system count as late: fast errors must not look like a goal that
// is met.

import type { CallFigures } from "./figures.ts";

/** What a function shall reach; undefined: it has no such goal. */
export interface Goals {
  readonly latencyMs: number | undefined;
  readonly throughputRps: number | undefined;
  readonly availability: number | undefined;
}

/**
 * Missed: more pods may help, up to `factor` times as many. Easy: fewer pods may do. Met: as it is.
 * Unknown: a figure is missing.
 */
export interface Verdict {
  readonly kind: "Missed" | "Met" | "Easy" | "Unknown";
  /** How far it is from the goal: at most 1 if it is met. */
  readonly factor: number;
  /** Seen beside wanted. */
  readonly words: string;
}

/** Share of calls that may take longer: the goal is about the 95th percentile. */
const LATE_SHARE = 0.05;
/** Below this share there is room to spare. */
const EASY_SHARE = LATE_SHARE / 2;
/** Fewer calls in a minute say nothing about a percentile. */
export const CALLS_MIN = 20;
/** A single failure is no trend. */
const FAILURES_MIN = 3;
/** Calls under way for each pod from which on calls wait. */
const WAITING_PER_POD = 2;

/** True if the function has any goal. */
export function hasGoals(goals: Goals): boolean {
  return Object.values(goals).some((goal) => goal !== undefined);
}

/** The verdict on each goal, the worst first; empty without goals. */
export function judgeGoals(goals: Goals, seen: CallFigures, pods: number): readonly Verdict[] {
  const { latencyMs, throughputRps, availability } = goals;
  const verdicts = [
    ...(latencyMs === undefined ? [] : [judgeLatency(latencyMs, seen)]),
    ...(throughputRps === undefined ? [] : [judgeThroughput(throughputRps, seen, pods)]),
    ...(availability === undefined ? [] : [judgeAvailability(availability, seen)]),
  ];
  const rank = { Missed: 0, Unknown: 1, Met: 2, Easy: 3 };
  return verdicts.toSorted((a, b) => rank[a.kind] - rank[b.kind] || b.factor - a.factor);
}

function judgeLatency(goalMs: number, seen: CallFigures): Verdict {
  const goal = `goal ${goalMs} ms`;
  const { okRps, failedRps = 0, latencyMs } = seen;
  if (okRps === undefined) return { kind: "Unknown", factor: 1, words: `latency unknown, ${goal}` };
  const calls = okRps + failedRps;
  if (calls * 60 < CALLS_MIN) {
    return { kind: "Easy", factor: 0, words: `too few calls to measure latency, ${goal}` };
  }
  const p95 = latencyMs === undefined ? "latency unknown" : `p95 ${tidy(latencyMs)} ms`;
  const late = lateShare(goalMs, seen);
  if (late === undefined) return { kind: "Unknown", factor: 1, words: `${p95}, ${goal}` };
  const isLate = late > LATE_SHARE;
  const share = isLate ? `, ${percent(late)} of calls late${failedWords(failedRps, calls)}` : "";
  const words = `${p95}, ${goal}${share}`;
  if (!isLate) return { kind: late <= EASY_SHARE ? "Easy" : "Met", factor: late, words };
  // Without a slow percentile it is the failures that make the calls late.
  return { kind: "Missed", factor: Math.max(1 + late, (latencyMs ?? 0) / goalMs), words };
}

function failedWords(failedRps: number, calls: number): string {
  return failedRps / calls > LATE_SHARE ? `, ${percent(failedRps / calls)} failed` : "";
}

function lateShare(
  goalMs: number,
  { okRps = 0, failedRps = 0, slowRps, latencyMs }: CallFigures,
): number | undefined {
  const calls = okRps + failedRps;
  // Failures that took long are among the slow calls.
  if (slowRps !== undefined) return Math.min(1, Math.max(slowRps, failedRps) / calls);
  if (latencyMs === undefined) return okRps === 0 ? 1 : undefined;
  // Only the percentile is known: by how much it is off stands for the share.
  return latencyMs > goalMs ? LATE_SHARE * 2 : latencyMs > goalMs * 0.8 ? LATE_SHARE : 0;
}

function judgeThroughput(goalRps: number, seen: CallFigures, pods: number): Verdict {
  const { okRps, refusedRps = 0, inFlight } = seen;
  const goal = `goal ${goalRps}/s`;
  if (okRps === undefined) return { kind: "Unknown", factor: 1, words: `calls unknown, ${goal}` };
  const served = okRps + refusedRps;
  const words = `${tidy(served)} calls/s, ${goal}`;
  if (served >= goalRps) return { kind: "Met", factor: goalRps / served, words };
  if (inFlight === undefined) return { kind: "Unknown", factor: 1, words };
  const waits = inFlight > pods * WAITING_PER_POD;
  if (!waits) return { kind: "Easy", factor: 0, words: `${words}, no more came` };
  const factor = served === 0 ? 2 : goalRps / served;
  return { kind: "Missed", factor, words: `${words}, ${tidy(inFlight)} calls wait` };
}

function judgeAvailability(goal: number, seen: CallFigures): Verdict {
  const { availability, failures = 0 } = seen;
  const wanted = `goal ${goal}`;
  if (availability === undefined) {
    // Without calls in five minutes no call has failed.
    const quiet = seen.okRps === 0;
    return quiet
      ? { kind: "Easy", factor: 0, words: `no calls to measure availability, ${wanted}` }
      : { kind: "Unknown", factor: 1, words: `availability unknown, ${wanted}` };
  }
  const words = `availability ${availability.toFixed(5).replace(/\.?0+$/, "")}, ${wanted}`;
  if (availability >= goal) return { kind: "Easy", factor: 0, words };
  if (failures < FAILURES_MIN) return { kind: "Met", factor: 1, words };
  return { kind: "Missed", factor: 1 + (goal - availability), words };
}

/** Two significant digits: what follows them is noise. */
export function tidy(value: number): string {
  return value >= 100 ? String(Math.round(value)) : String(Number(value.toPrecision(2)));
}

/** A share in words. */
export function percent(share: number): string {
  return `${tidy(share * 100)} %`;
}
