// The condition of a binding, asked about an encoded request of either method of invocation.
import type { Condition } from "#api/workload/oaas/classes/condition.ts";
import { readCondition } from "#api/workload/oaas/classes/condition.ts";

import { invocationWithNumber } from "#workloads/core/grid/store/index.ts";

import { parseInvocation } from "./invocation-request.ts";

/** {@link readCondition}; undefined if the text is empty, as nearly always. */
export function conditionOf(text: string): Condition | undefined {
  return text === "" ? undefined : readCondition(text);
}

/**
 * Why the call may not be made; undefined: it may. The request is one with its default options, and
 * only looked into where there is a condition.
 */
export function refusedBy(
  condition: Condition | undefined,
  request: Uint8Array,
): string | undefined {
  if (condition === undefined) return undefined;
  const parsed = parseInvocation(invocationWithNumber(request));
  if (typeof parsed === "string") return parsed;
  const { fnId, options, objectId = "" } = parsed;
  const problem = condition({ request: { function: fnId, options }, object: { id: objectId } });
  return problem && `the condition of function "${fnId}" rejects this call: ${problem}`;
}
