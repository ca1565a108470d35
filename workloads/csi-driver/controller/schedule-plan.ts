// Decides which scheduled snapshot of one claim is created, and which are deleted. The snapshots
// are the only state: each is named after the time at which it was due, and a new one is due later
// than all that exist. So their order is that of their creation, whatever the clock does.
// Source: docs/design/snapshots.md.
import { latestDue, nextDue } from "#api/meta/cron.ts";
import { REASONS } from "#api/meta/index.ts";

import type { SchedulePolicy } from "./schedule-policy.ts";

/** A snapshot gets this long to become Ready, also if the next one is due earlier. */
const PATIENCE_MS = 5 * 60_000;
/** The clocks of two API servers may differ by this much without a warning. */
const SKEW_MS = 5 * 60_000;

/** A VolumeSnapshot that a schedule has created. */
export interface ScheduledSnapshot {
  readonly name: string;
  readonly dueMs: number;
  readonly createdMs: number;
  /** `pending` has never been taken. `damaged` was taken, and is no longer Ready. */
  readonly state: "pending" | "ready" | "damaged";
  readonly isDeleting: boolean;
  /** False once a user has removed its label. It then only shows that its run has happened. */
  readonly isOwned: boolean;
  /** An unbound claim names it as its source, or a revert needs it. */
  readonly isAwaited: boolean;
}

/** The claim of a schedule. */
export interface ScheduledClaim {
  readonly createdMs: number;
  /** `held` is a deleted claim that waits for its unready snapshots. */
  readonly state: "unbound" | "bound" | "deleting" | "held";
  readonly policy: SchedulePolicy | undefined;
}

/** The decisions about one claim. */
export interface SchedulePlan<T> {
  /** The due time of the snapshot to create. */
  readonly createMs?: number | undefined;
  readonly outdated: readonly T[];
  /** When the first run after the newest Ready snapshot was or is due. */
  readonly dueMs?: number;
  /** Why the schedule cannot be followed. */
  readonly problem?: { readonly reason: string; readonly message: string };
}

/** Plans for a claim, or the snapshots of one that is gone. `nowMs` is the API server's time. */
export function planSchedule<T extends ScheduledSnapshot>(
  claim: ScheduledClaim | undefined,
  snapshots: readonly T[],
  nowMs: number,
): SchedulePlan<T> {
  const all = snapshots.toSorted((a, b) => b.dueMs - a.dueMs);
  const own = all.filter(({ isOwned, isDeleting }) => isOwned && !isDeleting);
  const failed = own.filter(
    ({ state, createdMs }) =>
      (state === "pending" || (state === "damaged" && claim?.state === "held")) &&
      // A snapshot from a clock that ran ahead must not hold its claim until that time.
      Math.abs(nowMs - createdMs) >= PATIENCE_MS,
  );
  if (claim?.policy === undefined) return { outdated: failed };
  const { policy, state } = claim;
  if (policy.kind === "invalid") {
    return { outdated: failed, problem: { reason: REASONS.Invalid, message: policy.message } };
  }
  if (state === "unbound") return { outdated: failed };
  const [newest] = all;
  if (newest !== undefined && newest.dueMs > nowMs + SKEW_MS) {
    const fix = "correct the API server's clock, or delete that snapshot";
    const message = `VolumeSnapshot ${newest.name} is dated in the future; ${fix}`;
    return { outdated: failed, problem: { reason: REASONS.ClockSkew, message } };
  }
  // A claim from a clock that ran ahead counts as old, so that its first snapshot is due at once.
  const startMs = claim.createdMs > nowMs + SKEW_MS ? 0 : claim.createdMs;
  const lastGood = all.find((one) => one.state === "ready" && !one.isDeleting);
  const dueMs = nextDue(policy.schedule, lastGood?.dueMs ?? startMs);
  if (state !== "bound") return { outdated: failed, dueMs };
  const isDue = nextDue(policy.schedule, newest?.dueMs ?? startMs) <= nowMs;
  // The search starts at 0, so that claims with the same schedule share its cached steps.
  const runMs = isDue ? latestDue(policy.schedule, 0, nowMs) : undefined;
  // A failed snapshot is retried by Kubernetes until the next run, which starts once it has gone.
  const isBusy = all.some((one) => one.isOwned && one.state === "pending");
  return {
    createMs: isBusy ? undefined : runMs,
    outdated: [...(runMs === undefined ? [] : failed), ...surplusOf(own, policy.keep)],
    dueMs,
  };
}

/** The taken snapshots that are older than `keep` Ready ones. `own` begins with the newest. */
function surplusOf<T extends ScheduledSnapshot>(own: readonly T[], keep: number): readonly T[] {
  const oldestKept = own.filter(({ state }) => state === "ready")[keep - 1];
  if (oldestKept === undefined) return [];
  return own
    .slice(own.indexOf(oldestKept) + 1)
    .filter(({ state, isAwaited }) => (state === "ready" || state === "damaged") && !isAwaited);
}
