// How owners repeat the condition CallsFailing of their children, and the Event about it.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Warning } from "./warnings.ts";

/** A message describes at most this many children. */
const NAMED_MAX = 3;
/** The most urgent reason comes first. */
const URGENCY: readonly string[] = [
  REASONS.CodeChanged,
  REASONS.FailureRate,
  REASONS.Crashing,
  REASONS.CallsPaused,
  REASONS.Retrying,
  REASONS.Overloaded,
  REASONS.DeadLetters,
  REASONS.Unreachable,
];

interface WithConditions {
  readonly status?: { readonly conditions?: readonly ConditionDraft[] };
}

/** The stored condition CallsFailing of a kube object. */
export function failingCallsOf(object: WithConditions | undefined): ConditionDraft | undefined {
  return object?.status?.conditions?.find(({ type }) => type === conditions.CALLS_FAILING);
}

/**
 * The owner's condition if any child has one or the owner has found `faults` itself, and an Event
 * if its reason is new to the owner.
 */
export function mirrorFailingCalls(
  owner: WithConditions,
  children: readonly (WithConditions | undefined)[],
  faults: readonly ConditionDraft[] = [],
): {
  readonly conditions: readonly ConditionDraft[];
  readonly events: readonly Warning[];
} {
  const found = children
    .flatMap((child) => failingCallsOf(child) ?? [])
    .concat(faults)
    .sort((a, b) => URGENCY.indexOf(a.reason) - URGENCY.indexOf(b.reason));
  const [worst] = found;
  if (worst === undefined) return { conditions: [], events: [] };
  // Every site of a class reports the same calls.
  const texts = [...new Set(found.map((one) => one.message))];
  const named = NAMED_MAX + faults.length;
  const more = texts.length > named ? [`and ${texts.length - named} more`] : [];
  const message = [...texts.slice(0, named), ...more].join("; ");
  const { type, status, reason } = worst;
  const isNew = status === "True" && failingCallsOf(owner)?.reason !== reason;
  return {
    conditions: [{ type, status, reason, message }],
    events: isNew ? [{ type: "Warning", reason: REASONS.CallsFailing, message }] : [],
  };
}
