// Learns what a call of a function costs. An estimate moves towards each sample by less than 2 % a
// round, which approximates a median: a provider that stalls for minutes barely changes it.

import type { NfrEstimate } from "#api/oaas/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import { formatTime } from "./memory.ts";

/** The figures of one round of queries; undefined where the round tells nothing. */
export interface CostSample {
  readonly atMs: number;
  readonly runMs: number | undefined;
  readonly cpuMs: number | undefined;
  readonly share: number | undefined;
}

/** The largest step. With the rounding to four digits it stays below 2 %. */
const STEP = 0.019;

/**
 * Returns the estimate after one round. A round counts once, however many passes see it. Samples
 * within one step change nothing, so that steady calls cause no writes.
 */
export function learn(before: NfrEstimate, sample: CostSample): NfrEstimate {
  const time = formatTime(sample.atMs);
  if (before.time !== undefined && before.time >= time) return before;
  const runMs = approach(before.runMs, sample.runMs, Number(before.runMs) * STEP);
  const cpuMs = approach(before.cpuMs, sample.cpuMs, Number(before.cpuMs) * STEP);
  // A share moves by points, since a relative step could never leave zero.
  const share = approach(before.share, sample.share, STEP);
  if (runMs === before.runMs && cpuMs === before.cpuMs && share === before.share) return before;
  return present({ ...before, runMs, cpuMs, share, time });
}

function approach(
  kept: string | undefined,
  sample: number | undefined,
  step: number,
): string | undefined {
  if (sample === undefined) return kept;
  if (kept === undefined) return fourDigits(sample);
  const gap = sample - Number(kept);
  return Math.abs(gap) <= step ? kept : fourDigits(Number(kept) + Math.sign(gap) * step);
}

function fourDigits(value: number): string {
  return Number(value.toPrecision(4))
    .toFixed(6)
    .replace(/\.?0+$/, "");
}
