// The condition Ready of the three kinds, with Reconciling or Stalled as kstatus wants them.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Trouble } from "../plan/model.ts";

/** The part of a pass's outcome that the status depends on. */
export type PassOutcome =
  | { readonly kind: "applied" }
  | { readonly kind: "refused"; readonly refusal: Trouble }
  | ({ readonly kind: "held" | "failed" | "finalizing" } & Trouble);

/** Reasons that persist until an administrator acts. */
const STALLING: ReadonlySet<string> = new Set([
  REASONS.ChildStalled,
  REASONS.Forbidden,
  REASONS.IdentityLost,
  REASONS.IndexEmpty,
  REASONS.NameConflict,
  REASONS.OperatorMissing,
  REASONS.RetainedData,
  REASONS.WrongPassphrase,
]);

/** The problem that kept a pass from being applied; undefined if it was applied. */
export function troubleOf(outcome: PassOutcome): Trouble | undefined {
  if (outcome.kind === "applied") return undefined;
  return outcome.kind === "refused" ? outcome.refusal : outcome;
}

/** A condition that is True with the message `well`, or False because of `trouble`. */
export function conditionFor(
  type: string,
  trouble: Trouble | undefined,
  well: string,
): ConditionDraft {
  return trouble === undefined
    ? { type, status: "True", reason: REASONS.Available, message: well }
    : { type, status: "False", reason: trouble.reason, message: trouble.message };
}

/** Computes Ready and, while it is False, Reconciling or Stalled. */
export function readyConditions(trouble: Trouble | undefined, well: string): ConditionDraft[] {
  const ready = conditionFor(conditions.READY, trouble, well);
  if (trouble === undefined) return [ready];
  const type = STALLING.has(trouble.reason) ? conditions.STALLED : conditions.RECONCILING;
  return [ready, { ...ready, type, status: "True" }];
}

/** Ready for an object that serves in spite of a fault. */
export function degradedReady(message: string): ConditionDraft {
  return { type: conditions.READY, status: "True", reason: REASONS.Degraded, message };
}
