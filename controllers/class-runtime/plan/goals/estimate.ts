// Learns what a call of a function costs. After the first samples of a version, an estimate moves
// towards each sample by less than 2 % a round, which approximates a median: a provider that stalls
// for minutes barely changes it.

import type { NfrEstimate } from "#api/oaas/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import { formatTime } from "./memory.ts";

/** The figures of one round of queries; undefined where the round tells nothing. */
export interface CostSample {
  readonly atMs: number;
  readonly runMs: number | undefined;
  readonly cpuMs: number | undefined;
  readonly share: number | undefined;
  /** True if `cpuMs` may be mostly the idling of added pods, so that it is only an upper bound. */
  readonly isCpuBound: boolean;
}

/** The largest step. With the rounding to four digits it stays below 2 %. */
const STEP = 0.019;
/** Samples within this share of an estimate change nothing, so that noise causes no writes. */
const DEAD_BAND = 0.1;
/**
 * A run time begins as the lowest of this many samples, since a cold start or a stall only adds.
 * CPU begins as the last of them: its metric lags behind that of the calls, so the first are low.
 */
const FIRST_SAMPLES = 4;

/** Returns the estimate after one round. A round counts once, however many passes see it. */
export function learn(before: NfrEstimate, sample: CostSample, version: string): NfrEstimate {
  const time = formatTime(sample.atMs);
  if (before.time === time) return before;
  const { runSamples = 0, cpuSamples = 0 } = before.version === version ? before : {};
  const isIdling = sample.isCpuBound && Number(sample.cpuMs) > Number(before.cpuMs);
  const cpuMs = isIdling ? undefined : sample.cpuMs;
  const isFaster = Number(sample.runMs) < Number(before.runMs);
  const isRunWhole = runSamples === 0 || (runSamples < FIRST_SAMPLES && isFaster);
  const after = present({
    ...before,
    runMs: costOf(before.runMs, sample.runMs, isRunWhole),
    cpuMs: costOf(before.cpuMs, cpuMs, cpuSamples < FIRST_SAMPLES),
    // A share moves by points, since a relative step could never leave zero.
    share: approach(before.share, sample.share, runSamples < FIRST_SAMPLES ? Infinity : STEP),
    runSamples: countOf(runSamples, sample.runMs),
    cpuSamples: countOf(cpuSamples, sample.cpuMs),
    version,
  });
  const keys = ["runMs", "cpuMs", "share", "runSamples", "cpuSamples", "version"] as const;
  return keys.every((key) => after[key] === before[key]) ? before : { ...after, time };
}

function costOf(
  kept: string | undefined,
  sample: number | undefined,
  isWhole: boolean,
): string | undefined {
  return approach(kept, sample, isWhole ? Infinity : Number(kept) * STEP);
}

function countOf(samples: number, sample: number | undefined): number {
  return sample === undefined ? samples : Math.min(samples + 1, FIRST_SAMPLES);
}

function approach(
  kept: string | undefined,
  sample: number | undefined,
  stepMax: number,
): string | undefined {
  if (sample === undefined) return kept;
  if (kept === undefined || stepMax === Infinity) return fourDigits(sample);
  const gap = sample - Number(kept);
  if (Math.abs(gap) <= Number(kept) * DEAD_BAND) return kept;
  const step = Math.min(stepMax, Math.abs(gap));
  return fourDigits(Number(kept) + Math.sign(gap) * step);
}

function fourDigits(value: number): string {
  return Number(value.toPrecision(4))
    .toFixed(6)
    .replace(/\.?0+$/, "");
}
