// The plan of a seed in which one call blocks or kills its runner, among healthy calls.
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import type { ClassPlan, Plan } from "./plan.ts";

/** The ways in which a task reaches its method. A `nested` one is invoked by a sent call. */
export const WAYS = ["direct", "queued", "send", "alarm", "nested", "durable", "flow"] as const;
/** One of {@link WAYS}. */
export type Way = (typeof WAYS)[number];

/** A plan whose calls are drawn while it runs. */
export interface CrashPlan extends Plan {
  readonly badWay: Way;
  readonly harm: "block" | "exit" | "memory";
  /**
   * What a dying runner reports. `wrong` names another call once, `vague` names none, and `lost`
   * only closes its connections.
   */
  readonly trailers: "correct" | "wrong" | "vague" | "lost";
  /** Whether a member restarts after the first crash. */
  readonly failsOver: boolean;
}

/** Draws the plan of a seed. */
export function crashPlan(seed: number): CrashPlan {
  const rng = seededRng(seed);
  const pick = <T>(...all: readonly [T, ...T[]]): T =>
    all[Math.floor(rng.next() * all.length)] ?? all[0];
  const single: ClassPlan = {
    shardType: "Basic",
    members: 1,
    partitions: 1,
    holds: true,
    isIsolated: pick(true, false),
    attempts: 1,
  };
  const two = { members: 2, partitions: 2 };
  const layout = pick<Partial<ClassPlan>>({}, {}, two, two, { shardType: "Raft", members: 3 });
  return {
    seed,
    isDev: false,
    classes: [{ ...single, ...layout, runners: pick(1, 2), revision: pick("", "v1") }, single],
    syncMs: 2,
    hasTinyLimits: false,
    awaitsExpiry: false,
    hasWorkflows: true,
    requests: [],
    faults: [],
    badWay: pick(...WAYS),
    harm: pick("block", "exit", "memory"),
    trailers: pick("correct", "wrong", "vague", "lost"),
    failsOver: rng.next() < 0.25,
  };
}
