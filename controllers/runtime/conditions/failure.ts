// The conditions after a pass that threw or timed out, and so has no drafts. Such a pass has learnt
// nothing about the object, so it must not erase what earlier passes found. Pure.

import { isDeepStrictEqual } from "node:util";

import { conditions as types, type Condition } from "#api/meta/index.ts";

import type { Outcome } from "../controller/types.ts";
import { computeConditions, type ConditionInput } from "./conditions.ts";

/** A pass that could not compute a status. */
export interface Failure extends Omit<ConditionInput, "drafts"> {
  readonly outcome: Extract<Outcome, { readonly kind: "failed" | "finalizing" }>;
  /** If true, an existing Ready condition stays unless the object was stalled or is deleted. */
  readonly keepsReady: boolean;
}

/** The types of the conditions that a failure replaces. */
export const SUMMARY: ReadonlySet<string> = new Set([
  types.READY,
  types.RECONCILING,
  types.STALLED,
]);

/** The new conditions of {@link SUMMARY}, or undefined if the previous ones stay. */
export function failureConditions(failure: Failure): readonly Condition[] | undefined {
  const { outcome, previous, generation, keepsReady } = failure;
  const { kind, reason, message } = outcome;
  // Without its Stalled, a refused generation would look accepted to other controllers.
  const stalled = previous.find(({ type }) => type === types.STALLED);
  if (kind === "failed" && stalled?.observedGeneration === generation) return undefined;
  const isKept = keepsReady && kind === "failed" && stalled === undefined;
  const ready = isKept ? previous.find(({ type }) => type === types.READY) : undefined;
  const drafts = [{ type: types.READY, status: "False", reason, message }] as const;
  const summary = computeConditions({ ...failure, drafts }).map((one) =>
    one.type === types.READY ? (ready ?? one) : one,
  );
  const isKnown = summary.every((one) =>
    previous.some((old) => isDeepStrictEqual({ ...old }, { ...one })),
  );
  return isKnown ? undefined : summary;
}
