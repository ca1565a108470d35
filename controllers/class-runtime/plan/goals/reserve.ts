// `enforcement.reserve`: the pods that a throughput goal needs run before its load comes.

import type { ClassRuntimeSpec, FunctionSpec } from "#api/oaas/v1alpha1/index.ts";
import { idleSecondsOf } from "#api/oaas/v1alpha1/index.ts";

import { judgeGoals } from "./judge.ts";
import { decideReplicas } from "./replicas.ts";
import type { ReplicaDecision, ReplicaInput } from "./replicas.ts";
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
): ReplicaDecision {
  const target = Math.min(Math.max(need?.wanted ?? 0, input.min), input.max);
  if (concurrency === undefined && before.target >= target) {
    const goals = { ...input.goals, throughputRps: goalRps > 0 ? Math.ceil(goalRps) : undefined };
    return decideReplicas(before, { ...input, goals, min: target });
  }
  const changedMs = target === before.target ? before.changedMs : input.nowMs;
  const memory = changedMs === undefined ? { target } : { target, changedMs };
  const [worst] = input.seen === undefined ? [] : judgeGoals(input.goals, input.seen, Infinity);
  const missed = worst?.kind === "Missed" ? `${worst.summary}; ` : "";
  return { memory, wanted: target, why: missed + (need?.why ?? "no estimate yet") };
}
