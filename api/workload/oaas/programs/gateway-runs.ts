// A gateway's report of the calls that it has made straight to functions. The health port has no
// authentication, so the report has only what /metrics shows: no object, error or line of code.
import { isRecord } from "../../../base/index.ts";

/** Answers a {@link RunsReport}. Older gateways answer 404. */
export const RUNS_PATH = "/function-runs";

/** The calls of one version of a function in the last five minutes. */
export interface ReportedRuns {
  readonly namespace: string;
  readonly cls: string;
  readonly fn: string;
  /** Empty if it is unknown. */
  readonly revision: string;
  readonly runs: number;
  readonly failed: number;
  /** Empty unless a call has ended its process. */
  readonly crashCause: string;
}

/** A function with its class, which is the `collection`. */
export type OverloadedFunction = Readonly<Record<"namespace" | "collection" | "function", string>>;

/** The recent runs of one gateway process. */
export interface RunsReport {
  /** Tells the processes of one pod apart. It is never compared with a clock. */
  readonly startedAtMs: number;
  readonly versions: readonly ReportedRuns[];
  /** The functions whose calls are being shed. Older gateways name none. */
  readonly overloaded?: readonly OverloadedFunction[];
}

/** Parses a report from a JSON value; undefined if it is malformed. */
export function parseRunsReport(value: unknown): RunsReport | undefined {
  if (!isRecord(value)) return undefined;
  const { startedAtMs, versions, overloaded } = value;
  if (typeof startedAtMs !== "number" || !Array.isArray(versions)) return undefined;
  if (!versions.every(isReportedRuns)) return undefined;
  if (!Array.isArray(overloaded)) return { startedAtMs, versions };
  return { startedAtMs, versions, overloaded: overloaded.filter(isOverloadedFunction) };
}

function isOverloadedFunction(value: unknown): value is OverloadedFunction {
  const names = ["namespace", "collection", "function"];
  return isRecord(value) && names.every((name) => typeof value[name] === "string");
}

function isReportedRuns(value: unknown): value is ReportedRuns {
  if (!isRecord(value)) return false;
  const { namespace, cls, fn, revision, crashCause, runs, failed } = value;
  return (
    [namespace, cls, fn, revision, crashCause].every((text) => typeof text === "string") &&
    [runs, failed].every(Number.isSafeInteger)
  );
}
