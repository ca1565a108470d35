// The conditions after a pass that threw or timed out, and so has no drafts. Such a pass has learnt
// nothing about the object, so it must not erase what earlier passes found. Pure.

import { conditions as types, type Condition } from "#api/meta/index.ts";

import type { Outcome } from "../controller/types.ts";
import { computeConditions, type ConditionInput } from "./conditions.ts";

/** A pass that could not compute a status. */
export interface Failure extends Omit<ConditionInput, "drafts"> {
  readonly outcome: Extract<Outcome, { readonly kind: "failed" | "finalizing" }>;
  /** If true, an existing Ready condition stays unless the object is being deleted. */
  readonly keepsReady: boolean;
}

const SUMMARY: ReadonlySet<string> = new Set([types.READY, types.RECONCILING, types.STALLED]);

/** The conditions to write, or undefined if the previous ones stay. */
export function failureConditions(failure: Failure): readonly Condition[] | undefined {
  const { outcome, previous, generation, keepsReady } = failure;
  const { reason, message } = outcome;
  const drafts = [{ type: types.READY, status: "False", reason, message }] as const;
  const summary = computeConditions({ ...failure, drafts });
  const others = previous.filter(({ type }) => !SUMMARY.has(type));
  if (outcome.kind === "finalizing") return [...summary, ...others];
  // Without its Stalled, a refused generation would look accepted to other controllers.
  const stalled = previous.find(({ type }) => type === types.STALLED);
  if (stalled?.observedGeneration === generation) return undefined;
  const ready = keepsReady ? previous.find(({ type }) => type === types.READY) : undefined;
  const merged = summary.map((one) => (one.type === types.READY ? ready : stalled) ?? one);
  return [...merged, ...others];
}
