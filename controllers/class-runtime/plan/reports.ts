// Reads the reports on a class's code from the termination messages of its pods' init containers.
import type { Pod } from "kubernetes-types/core/v1.js";

import { parseCodeReport, type CodeReport } from "#api/workload/oaas/classes/code.ts";
import { CALL_FORMAT, callFormatOf } from "#api/workload/oaas/calls/call-format.ts";

/** Name of the init container that reports the class's methods. */
export const CHECK_CONTAINER = "check";

/** The reports of those pods whose check has succeeded. */
export function reportsOf(pods: readonly Pod[]): readonly CodeReport[] {
  return pods.flatMap(({ status }) => {
    const check = status?.initContainerStatuses?.find(({ name }) => name === CHECK_CONTAINER);
    return parseCodeReport(check?.state?.terminated?.message ?? "") ?? [];
  });
}

/** The highest number of migrations that one of these pods has reported, ready or not. */
export function migrationsOf(pods: readonly Pod[]): number {
  return Math.max(0, ...reportsOf(pods).map(({ migrations = 0 }) => migrations));
}

/** The newest call format that the runners of all pods that may still get calls support. */
export function runnersFormatOf(pods: readonly Pod[]): number {
  const alive = pods.filter(({ status }) => !["Failed", "Succeeded"].includes(status?.phase ?? ""));
  return Math.min(CALL_FORMAT, ...reportsOf(alive).map(callFormatOf));
}
