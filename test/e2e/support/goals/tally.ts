// The figures of calls as their caller saw them.

/** The share of late calls that a latency goal allows. */
export const LATE_SHARE = 0.05;

/** A call that has ended. */
export interface Call {
  readonly sentMs: number;
  readonly ms: number;
  /** The HTTP status, or the error of the connection. */
  readonly outcome: string;
}

/** The sums of some calls. */
export interface Tally {
  readonly calls: number;
  readonly failed: number;
  /** The calls that succeeded, but took longer than the goal. */
  readonly late: number;
  /** The 95th percentile of the successful calls' latency. Undefined if no call succeeded. */
  readonly p95Ms: number | undefined;
  /** The failed calls by outcome. */
  readonly failures: Readonly<Record<string, number>>;
}

/** Sums the calls. */
export function tallyOf(calls: readonly Call[], goalMs: number): Tally {
  const times: number[] = [];
  const failures: Record<string, number> = {};
  for (const { ms, outcome } of calls) {
    if (outcome === "200") times.push(Math.round(ms));
    else failures[outcome] = (failures[outcome] ?? 0) + 1;
  }
  return {
    calls: calls.length,
    failed: calls.length - times.length,
    late: times.filter((ms) => ms > goalMs).length,
    p95Ms: times.toSorted((a, b) => a - b)[Math.floor(times.length * 0.95)],
    failures,
  };
}

/** The share of the calls that failed or were late; NaN without calls. */
export function badShareOf({ calls, failed, late }: Tally): number {
  return (failed + late) / calls;
}

/** One tally for each second, of the calls that were sent in it. */
export function secondsOf(calls: readonly Call[], goalMs: number): readonly Tally[] {
  const seconds: Call[][] = [];
  for (const call of calls) (seconds[Math.floor(call.sentMs / 1_000)] ??= []).push(call);
  return Array.from(seconds, (sent = []) => tallyOf(sent, goalMs));
}

/** The time to recover: the end of the last second in which over 5 % of the calls were bad. */
export function recoverySecondsOf(calls: readonly Call[], goalMs: number): number {
  return secondsOf(calls, goalMs).findLastIndex((second) => badShareOf(second) > LATE_SHARE) + 1;
}
