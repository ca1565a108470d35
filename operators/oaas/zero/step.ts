// The next step of a function that scales to zero, from its objects and its callers' reports. Pure.
// Down: close the Service, hear from every caller again, remove the pods. Up: start a pod, open the
// Service once it is ready. No call reaches a terminating pod (`docs/design/nfr.md`).

/**
 * The state of a gateway or data pod as a caller of one function. Times are on the operator's
 * clock.
 */
export type Caller =
  | {
      readonly kind: "reported";
      /** The report covers all calls between these two times. */
      readonly fromMs: number;
      readonly untilMs: number;
      /** End of its last call, or the time of the report if one runs or waits. */
      readonly usedAtMs: number | undefined;
      /** The caller's average calls in flight; undefined if its release does not report them. */
      readonly inFlight?: number | undefined;
    }
  /** The caller has no recent report. */
  | { readonly kind: "unknown" }
  /**
   * The caller takes calls but has not reported for a long time, so calls may wait there unnoticed.
   */
  | { readonly kind: "lost" };

/** The observed state of a function that can scale to zero. */
export interface Sleeper {
  readonly idleMs: number;
  /** The time at which the function's Service was closed; undefined while it is open. */
  readonly closedAtMs: number | undefined;
  readonly replicas: number;
  /** Every wanted pod runs the present version and is ready. */
  readonly isSettled: boolean;
  /**
   * The time at which the function's youngest ready pod became ready; undefined if none is ready.
   */
  readonly readyAtMs: number | undefined;
  readonly callers: readonly Caller[];
}

/** A step of scaling to zero or back: close or open the Service, stop all pods or start one. */
export type Step = "close" | "stop" | "start" | "open";

/** Time for the nodes to learn that a Service is closed. */
export const DRAIN_MS = 3_000;

/** Returns the next step, or undefined if there is nothing to do now. */
export function planStep(sleeper: Sleeper): Step | undefined {
  const { closedAtMs, replicas, readyAtMs } = sleeper;
  const idleUntilMs = provenIdleUntilMs(sleeper);
  if (closedAtMs === undefined) return idleUntilMs === undefined ? undefined : "close";
  if (replicas === 0) return isWanted(sleeper, closedAtMs) ? "start" : undefined;
  if (readyAtMs === undefined) return undefined;
  if (isWanted(sleeper, closedAtMs) || idleUntilMs === undefined) return "open";
  return idleUntilMs >= closedAtMs + DRAIN_MS ? "stop" : undefined;
}

/** The time of the oldest report, if the reports prove a whole idle time before it. */
function provenIdleUntilMs({ callers, idleMs, isSettled, readyAtMs }: Sleeper): number | undefined {
  const reports = callers.filter((caller) => caller.kind === "reported");
  if (reports.length === 0 || reports.length < callers.length) return undefined;
  if (!isSettled || readyAtMs === undefined) return undefined;
  const sinceMs = Math.max(readyAtMs, ...reports.map(({ usedAtMs, fromMs }) => usedAtMs ?? fromMs));
  const untilMs = Math.min(...reports.map((report) => report.untilMs));
  return untilMs - sinceMs >= idleMs ? untilMs : undefined;
}

/**
 * Whether a caller has used the function since its Service was closed, or is lost. Earlier calls
 * are at least a whole idle time older than the closing, so half of that time is allowed for
 * delayed reports.
 */
function isWanted({ callers, idleMs }: Sleeper, closedAtMs: number): boolean {
  return callers.some((caller) => {
    if (caller.kind !== "reported") return caller.kind === "lost";
    const { usedAtMs, untilMs } = caller;
    // The clock of the leader that closed the Service may have been ahead.
    return usedAtMs !== undefined && usedAtMs > Math.min(closedAtMs, untilMs) - idleMs / 2;
  });
}
