// Paces the changes of requests, data replicas and partitions. Each of them restarts pods or copies
// data, so a class makes one step at a time: a proposal must stand for the stabilization time, and
// the metrics must show the effect of the last step.

import type { NfrDecision } from "#api/oaas/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import { formatTime } from "./memory.ts";
import { entryOf, type RaisedDimension } from "./raised.ts";
import { SETTLE_MS, type Pace } from "./replicas.ts";

/** The change that the measurements suggest in one dimension. */
export interface Proposal {
  readonly name: string;
  readonly dimension: RaisedDimension;
  /** The value that currently applies. */
  readonly current: number;
  /** The recommended value. */
  readonly wanted: number;
  /** The reason for `wanted`, and for what keeps the setting from reaching it. */
  readonly basis: string;
  /** The next step towards `wanted`; undefined if none is needed or possible. */
  readonly step?: Pick<NfrDecision, "target" | "nodes" | "throughputRps" | "reverted"> | undefined;
}

/** Input of {@link chooseStep}. */
export interface StepInput {
  readonly nowMs: number;
  /** Time added to each wait because Prometheus scrapes rarely; see `lagOf`. */
  readonly lagMs: number;
  readonly pace: Pace;
  /** The proposals of enforced dimensions, the most important first. */
  readonly proposals: readonly Proposal[];
  /** The steps that the last pass left pending. */
  readonly pending: readonly NfrDecision[];
  /** The time of the class's last change in any dimension; undefined while it is still changing. */
  readonly steadySinceMs: number | undefined;
}

/** The step to make now, if any, and those that wait. */
export interface StepChoice {
  readonly step: NfrDecision | undefined;
  readonly pending: readonly NfrDecision[];
}

const BASIS_LENGTH_MAX = 512;

/**
 * Chooses at most one step. A revert is made at once. After a step, all others restart their wait.
 */
export function chooseStep(input: StepInput): StepChoice {
  const { nowMs, lagMs, pace, steadySinceMs } = input;
  const time = formatTime(nowMs);
  const steps = input.proposals.flatMap(({ name, dimension, current, basis, step }) => {
    if (step === undefined) return [];
    const reason = basis.slice(0, BASIS_LENGTH_MAX);
    return [{ name, dimension, ...step, previous: current, basis: reason, time }];
  });
  const revert = steps.find(({ reverted }) => reverted === true);
  if (revert !== undefined) return { step: revert, pending: [] };
  const waiting = steps.map((step) => {
    // A pending step keeps its entry while its direction stays, so that status is written rarely.
    const before = entryOf(input.pending, step);
    const isSame = before?.previous === step.previous && isUp(before) === isUp(step);
    const { name, dimension, target, previous } = step;
    return { step, wish: isSame ? before : present({ name, dimension, target, previous, time }) };
  });
  const quietMs = Math.max(pace.cooldownMs, SETTLE_MS + lagMs);
  const isQuiet = steadySinceMs !== undefined && nowMs - steadySinceMs >= quietMs;
  const due = waiting.find(
    ({ wish }) => nowMs - Date.parse(wish.time ?? time) >= pace.stabilizationMs,
  );
  if (isQuiet && due !== undefined) return { step: due.step, pending: [] };
  return { step: undefined, pending: waiting.map(({ wish }) => wish) };
}

function isUp({ target, previous = 0 }: NfrDecision): boolean {
  return target > previous;
}
