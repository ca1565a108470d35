// Evaluates the condition of a binding on an encoded InvokeFn or InvokeObj request.
import { readCondition, type Condition } from "#api/workload/oaas/classes/condition.ts";

import { invocationWithNumber } from "#workloads/core/grid/store/index.ts";

import { parseInvocation } from "./invocation-request.ts";

/**
 * Parses a condition with {@link readCondition}. Returns undefined for an empty text, which is the
 * usual case.
 */
export function conditionOf(text: string): Condition | undefined {
  return text === "" ? undefined : readCondition(text);
}

/**
 * Returns the reason why the condition rejects the call, or undefined if the call is allowed. The
 * request must include its default options, and is decoded only if there is a condition.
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
