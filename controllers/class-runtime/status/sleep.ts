// Status of functions that scale to zero. Ready stays true while a function sleeps or wakes. It is
// false if the first pod fails, or if an edit has not run yet.

import { REASONS } from "#api/meta/index.ts";
import type { FunctionStatus } from "#api/oaas/v1alpha1/index.ts";

import type { SleepPlan } from "../plan/observed.ts";
import type { WorkloadHealth } from "./workload.ts";

const NAMES_MAX = 5;

/** The health of a workload, given its state of sleep. */
export function healthInSleep(
  health: WorkloadHealth,
  sleep: SleepPlan | undefined,
): WorkloadHealth {
  if (sleep === undefined || health.trouble?.failing === true) return health;
  const { ready, replicas } = health;
  if (sleep.state !== "Awake") return { ready, replicas, settled: true };
  if (!sleep.isOutdated) return health;
  const message = "waking to roll out an edit";
  const trouble = { reason: REASONS.WaitingForPods, message, failing: false };
  return { ready, replicas, settled: false, trouble };
}

/** Explains why a ready function has no pods. */
export function sleepMessage(sleep: SleepPlan | undefined): string | undefined {
  if (sleep?.state === "Waking") return "starting a pod; calls wait for it";
  if (sleep?.state !== "Asleep") return undefined;
  return `scaled to zero after ${sleep.idleSeconds} s without calls; the next call starts a pod`;
}

/** The message of Ready; undefined if no function is asleep. */
export function asleepSummary(functions: readonly FunctionStatus[]): string | undefined {
  const names = functions.filter(({ sleep }) => sleep === "Asleep").map(({ name }) => name);
  if (names.length === 0) return undefined;
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
  return `scaled to zero until the next call: ${names.slice(0, NAMES_MAX).join(", ")}${more}`;
}
