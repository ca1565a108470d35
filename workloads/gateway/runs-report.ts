// The report from which the operator learns that calls of stateless functions fail.
import type { RunsReport } from "#api/workload/oaas/programs/gateway-runs.ts";
import type { FunctionRuns } from "#workloads/platform/metrics/index.ts";

/** A report has at most this many versions: those with the most failures. */
const VERSIONS_MAX = 4_000;

/** The recent runs, without the details that the rules of a class protect. */
export function reportRuns(counted: Pick<FunctionRuns, "recent">): RunsReport {
  const versions = counted
    .recent()
    .toSorted((a, b) => b.failed - a.failed)
    .slice(0, VERSIONS_MAX)
    .map(({ namespace, cls, fn, revision, runs, failed, crash }) => {
      return { namespace, cls, fn, revision, runs, failed, crashCause: crash?.cause ?? "" };
    });
  return { startedAtMs: Math.round(performance.timeOrigin), versions };
}
