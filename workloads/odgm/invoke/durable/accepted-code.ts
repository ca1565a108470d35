// The calls whose next attempt may go on with code that does not fit their records.
//
// The permission is for the code that a person has looked at, so it ends with a deploy. It is kept
// only in the leader's memory: the runner records its decisions, and a call that loses the
// permission before that stays parked.
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";

import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import type { DurableCall } from "./durable-call.ts";

/** The most permissions of one partition that await their attempt, and how long they do. */
const WAITING_MAX = 10_000;
const KEPT_MS = 600_000;

type Place = Pick<DurableCall, "collection" | "invocations" | "id">;

/** The terms of an attempt that has the permission. */
export type Acceptance = Pick<AttemptTerms, "acceptsCode" | "decisions">;

interface Permission {
  readonly revision: string;
  readonly untilMs: number;
  readonly decisions: readonly string[];
}

/** By partition and call, the oldest first. Times are on the monotonic clock. */
const accepted = new WeakMap<object, Map<string, Permission>>();

/** Throws during a rollout, in which a call can meet either version of its method. */
export function checkOneRevision(at: Pick<Place, "collection">, fn: string): void {
  if (!revisionOf(at, fn).includes(",")) return;
  const text = `several versions of ${at.collection.name} are serving`;
  throw refuse("INVALID_REQUEST", `${text}: accept the code when its rollout has ended`);
}

/** Gives the permission to a call of this method. Throws a refusal. */
export function acceptCode(at: Place, fn: string, decisions: readonly string[]): void {
  // A plain acceptance records no choice for a durable call that stays on its code.
  if (decisions.length > 0 || at.collection.functions.find(fn)?.workflow) checkOneRevision(at, fn);
  const nowMs = memberClock.monotonicMs();
  const calls = accepted.get(at.invocations) ?? new Map<string, Permission>();
  accepted.set(at.invocations, calls);
  calls.delete(at.id);
  for (const [id, { untilMs }] of calls) {
    if (untilMs > nowMs) break;
    calls.delete(id);
  }
  if (calls.size >= WAITING_MAX) {
    throw refuse("OVERLOADED", `${WAITING_MAX} calls wait to run with accepted code: ask again`);
  }
  calls.set(at.id, { revision: revisionOf(at, fn), untilMs: nowMs + KEPT_MS, decisions });
}

/** The permission of the attempt that begins now; undefined if it has none. */
export function acceptanceOf(at: Place, fn: string): Acceptance | undefined {
  const { revision, untilMs = 0, decisions } = accepted.get(at.invocations)?.get(at.id) ?? {};
  if (revision === undefined || revision !== revisionOf(at, fn)) return undefined;
  return untilMs > memberClock.monotonicMs() ? { acceptsCode: true, decisions } : undefined;
}

/** Withdraws the permission. */
export function endAcceptance({ invocations, id }: Place): void {
  accepted.get(invocations)?.delete(id);
}

/** The `codeRevision` of a method in the newest generation; empty if it has none. */
export function revisionOf({ collection }: Pick<Place, "collection">, fn: string): string {
  return collection.functions.find(fn)?.codeRevision ?? "";
}
