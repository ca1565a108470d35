// The condition NfrMet and its Events. Of its four states the worst one counts:
// - OutOfReach: a limit keeps a goal from being met, whatever enforcement does.
// - NotMet: the measured calls miss a goal.
// - Unproven: no goal is missed, but a throughput goal has not been served yet.
// - Met: all goals are measured as met.

import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";

import type { ClassGoals } from "../plan/goals/class-goals.ts";
import { hasGoals, type Verdict } from "../plan/goals/judge.ts";
import type { Measurement } from "../plan/goals/measurement.ts";

type State = Omit<ConditionDraft, "type">;

/** The Event that reports a change made to meet a goal, or a change of NfrMet. */
export interface GoalsEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly action: string;
  readonly message: string;
}

const SUMMARY_MAX = 256;

/** True if a function or the data has a goal. */
export function isWatched(goals: ClassGoals): boolean {
  return measuredOf(goals).some((one) => hasGoals(one.goals));
}

/** The state of NfrMet; `seen` is that of NfrObserved. */
export function metCondition(goals: ClassGoals, seen: State): State {
  if (!isWatched(goals)) return unknown(REASONS.NoData, "no goals: spec.requirements has none");
  const { proven, unproven, outOfReach } = goals.throughput;
  const missed = measuredOf(goals)
    .filter(({ verdicts }) => verdicts[0]?.kind === "Missed")
    .map(wordsOf);
  if (outOfReach.length > 0) {
    const message = [...outOfReach, ...missed].join("; ");
    return { status: "False", reason: REASONS.OutOfReach, message };
  }
  if (seen.status !== "True") return unknown(seen.reason, seen.message);
  if (missed.length > 0)
    return { status: "False", reason: REASONS.NotMet, message: missed.join("; ") };
  if (unproven.length > 0) return unknown(REASONS.Unproven, unproven.join("; "));
  const worst = worstOf(goals);
  if (worst === undefined) return unknown(REASONS.NoData, "no calls were measured");
  const words = `${worst.name}: ${worst.summary}`;
  if (worst.kind === "Unknown") return unknown(REASONS.NoData, words);
  return { status: "True", reason: REASONS.Met, message: proven.join("; ") || words };
}

/** A Warning when NfrMet turns False or gets another reason for it, and an Event on recovery. */
export function metEvents(
  { status }: ClassRuntime,
  conditions: readonly ConditionDraft[],
): readonly GoalsEvent[] {
  const before = status?.conditions?.find(({ type }) => type === types.NFR_MET);
  const now = conditions.find(({ type }) => type === types.NFR_MET);
  if (now === undefined || now.reason === before?.reason) return [];
  const event = { reason: now.reason, action: "Measure", message: now.message };
  if (now.status === "False") return [{ type: "Warning", ...event }];
  const isRecovered = now.status === "True" || now.reason === REASONS.Unproven;
  return isRecovered && before?.status === "False" ? [{ type: "Normal", ...event }] : [];
}

/** The measured value beside its goal, for the function that is furthest from its goals. */
export function summaryOf(goals: ClassGoals): string | undefined {
  if (goals.mode === "Disabled" || !isWatched(goals)) return undefined;
  const worst = worstOf(goals);
  return worst === undefined ? "unknown" : `${worst.name}: ${worst.summary}`.slice(0, SUMMARY_MAX);
}

function unknown(reason: string, message: string): State {
  return { status: "Unknown", reason, message };
}

function measuredOf({ functions, data }: ClassGoals): readonly Measurement[] {
  return data === undefined ? functions : [...functions, data];
}

/** The verdict that matters most, with the function that it is about. */
function worstOf(goals: ClassGoals): (Verdict & { readonly name: string }) | undefined {
  const rank = { Missed: 0, Unknown: 1, Met: 2, Easy: 3 };
  const [worst] = measuredOf(goals)
    .flatMap(({ name, verdicts }) => verdicts.map((verdict) => ({ ...verdict, name })))
    .toSorted((a, b) => rank[a.kind] - rank[b.kind] || b.factor - a.factor);
  return worst;
}

/** Describes a missed goal, and the action that is taken about it. */
function wordsOf({ name, verdicts, decision, isEnforced }: Measurement): string {
  const [worst] = verdicts;
  const reason = isEnforced ? decision?.why : undefined;
  return `${name}: ${reason ?? worst?.summary ?? ""}`;
}
