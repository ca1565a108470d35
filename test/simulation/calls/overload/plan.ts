// The plan of a seed with a surge of calls, or with a part that is slow or silent instead of dead.
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import type { ClassPlan, Plan } from "../program/plan.ts";

/** Too many calls: of one client, for one object, or of a crowd with one call each. */
export const SURGES = ["surge", "hot-object", "crowd"] as const;
/** The faults that last for a long time; `slow-parts.ts` describes them. */
export const SLOW_PARTS = ["hung-disk", "stopped-leader", "silent-links", "slow-election"] as const;

/** One of {@link SURGES}. */
export type Surge = (typeof SURGES)[number];
/** One of {@link SLOW_PARTS}. */
export type SlowPart = (typeof SLOW_PARTS)[number];

/** A plan whose calls are made while it runs. */
export interface OverloadPlan extends Plan {
  readonly plot: Surge | SlowPart;
}

/** Whether the plot is a surge. */
export function isSurge(plot: OverloadPlan["plot"]): plot is Surge {
  return SURGES.some((one) => one === plot);
}

/** Draws the plan of a seed. */
export function overloadPlan(seed: number): OverloadPlan {
  const rng = seededRng(seed);
  const plots = [...SURGES, ...SLOW_PARTS];
  const plot = plots[seed % plots.length] ?? "surge";
  const single: ClassPlan = {
    shardType: "Basic",
    members: 1,
    partitions: 1,
    holds: true,
    isIsolated: rng.next() < 0.5,
  };
  const isRaft = !isSurge(plot) || rng.next() < 0.5;
  return {
    seed,
    plot,
    isDev: false,
    classes: [isRaft ? { ...single, shardType: "Raft", members: 3 } : single, single],
    syncMs: 2,
    hasTinyLimits: false,
    awaitsExpiry: false,
    requests: [],
    faults: [],
  };
}
