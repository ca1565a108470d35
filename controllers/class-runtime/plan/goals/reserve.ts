// `enforcement.reserve`: the pods that a throughput goal needs run before its load comes.

import type { ClassRuntimeSpec, Enforcement, FunctionSpec } from "#api/oaas/v1alpha1/index.ts";
import { idleSecondsOf } from "#api/oaas/v1alpha1/index.ts";

import { judgeGoals } from "./judge.ts";
import { decideReplicas, renewWish } from "./replicas.ts";
import type { Pace, ReplicaDecision, ReplicaInput } from "./replicas.ts";
import type { Sizing } from "./sizing.ts";

/** True if pods are reserved: for the data, or for `fn` unless it scales to zero. */
export function isReserved({ enforcement }: ClassRuntimeSpec, fn?: FunctionSpec): boolean {
  const maySleep = fn !== undefined && idleSecondsOf(fn) !== undefined;
  return enforcement?.mode === "Enforce" && enforcement.reserve === true && !maySleep;
}

/**
 * Decides the pods of a function with a reserve. With `scale.concurrency` the reserve is the whole
 * decision, and that scaler serves higher loads. Other functions keep their trials above it.
 */
export function decideReserved(
  before: ReplicaDecision["memory"],
  input: ReplicaInput,
  { need, concurrency, goalRps }: Sizing,
  given: Enforcement | undefined,
): ReplicaDecision {
  const target = Math.min(Math.max(need?.wanted ?? 0, input.min), input.max);
  if (concurrency === undefined && before.target >= target) {
    const goals = { ...input.goals, throughputRps: goalRps > 0 ? Math.ceil(goalRps) : undefined };
    return decideReplicas(before, { ...input, goals, min: target });
  }
  // The reserve rises at once, unless the user has set a pace.
  const up = {
    stabilizationMs: (given?.stabilitySeconds ?? 0) * 1_000,
    cooldownMs: (given?.cooldownSeconds ?? 0) * 1_000,
    deltaPercent: given?.maxDeltaPercent ?? Infinity,
  };
  const memory = stepTowards(target, before, { ...input, up });
  const slots = input.pods * (concurrency ?? 1);
  const [worst] = input.seen === undefined ? [] : judgeGoals(input.goals, input.seen, slots);
  const missed = worst?.kind === "Missed" ? `${worst.summary}; ` : "";
  return { memory, wanted: target, why: missed + (need?.why ?? "no estimate yet") };
}

/** Moves towards `wanted` pods at the pace of that direction. Bounds apply at once. */
function stepTowards(
  wanted: number,
  before: ReplicaDecision["memory"],
  { nowMs, min, max, up, down }: ReplicaInput,
): ReplicaDecision["memory"] {
  const target = Math.min(Math.max(before.target, min), max);
  const changedMs = target === before.target ? before.changedMs : nowMs;
  const kept = changedMs === undefined ? { target } : { target, changedMs };
  if (wanted === target) return kept;
  const pace: Pace = wanted > target ? up : down;
  const step = Math.max(1, Math.floor((target * pace.deltaPercent) / 100));
  const next = Math.min(Math.max(wanted, target - step), target + step);
  const wish = renewWish(before.wish, next, wanted > target ? "Up" : "Down", { nowMs, target });
  const isOver = (sinceMs: number, waitMs: number) => waitMs === 0 || nowMs - sinceMs >= waitMs;
  const isDue =
    isOver(wish.sinceMs, pace.stabilizationMs) && isOver(changedMs ?? -Infinity, pace.cooldownMs);
  return isDue ? { target: wish.pods, changedMs: nowMs } : { ...kept, wish };
}
