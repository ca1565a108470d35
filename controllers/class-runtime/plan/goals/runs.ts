// Judges a new version by the runs of each method, direct and stored calls alike. Methods are
// judged one by one, so that the healthy calls of a busy method cannot hide a broken one.
//
// Pods of a class's code name their revision, so the old version is a control group: a fault that
// is not the new version's hits both. Other functions can only be compared with their own past.

import type { MethodRuns, Runs, RunWindow } from "./figures.ts";
import { percent } from "./judge.ts";
import { BAD_CALLS_MIN, MARGIN } from "./regression.ts";

/** The two revisions of a canary, as pod-template-hashes. */
export interface Split {
  readonly old: string;
  readonly next: string;
  /** The new version's share of the ready pods. */
  readonly podShare: number;
}

/**
 * Evidence against a new version.
 * - Weak: the failures may be chance, so more calls are needed.
 * - Past: the failures are significant, but the latest calls do not confirm them.
 * - Current: the failures are significant and continue.
 */
export interface Finding {
  readonly kind: "Weak" | "Past" | "Current";
  readonly message: string;
}

/** The new version must fail this many times as often as the old one, beyond the margin. */
const WORSE_FACTOR = 2;
/** An observation is significant if chance explains it at most this often. */
const CHANCE_MAX = 0.001;
/** The old version counts as equally slow from this share of the new one's mean duration. */
const EQUALLY_SLOW = 0.75;
/** Bad calls that one new pod sends cannot make this share of the old pods' calls fail. */
const OUTAGE_SHARE = 0.75;
/** A method that fails more often than this before an edit can exceed the margin by chance. */
export const UNRELIABLE_SHARE = 0.01;
const NO_RUNS: Runs = { ok: 0, failed: 0, seconds: 0 };

/** Adds up the runs of all revisions. */
export function totalRuns(method: MethodRuns | undefined, window: RunWindow): Runs {
  return sumRuns([...(method?.[window]?.values() ?? [])]);
}

/** Adds up runs. */
export function sumRuns(parts: readonly Runs[]): Runs {
  const sum = (key: keyof Runs): number => parts.reduce((total, part) => total + part[key], 0);
  return { ok: sum("ok"), failed: sum("failed"), seconds: sum("seconds") };
}

/** The share of failed runs; 0 without runs. */
export function failedShareOf(runs: Runs): number {
  return runs.failed === 0 ? 0 : runs.failed / countOf(runs);
}

/** The runs of both versions. Pods of an earlier release name no revision, and count as old. */
export function runsOfVersions(
  method: MethodRuns | undefined,
  window: RunWindow,
  split: Split,
): { readonly old: Runs; readonly next: Runs } {
  const runs = method?.[window];
  const old = runs?.get(split.old) ?? runs?.get("") ?? NO_RUNS;
  return { old, next: runs?.get(split.next) ?? NO_RUNS };
}

/**
 * Compares a method's failures while both versions serve. The long window collects enough calls of
 * a rare method; the short one leaves out what the old version suffered before the edit.
 */
export function compareVersions(
  name: string,
  method: MethodRuns,
  split: Split,
  margin: number,
): readonly Finding[] {
  const latest = runsOfVersions(method, "latest", split);
  const isWorse = (next: Runs, oldShare: number): boolean =>
    failedShareOf(next) > oldShare * WORSE_FACTOR + margin;
  return (["short", "long"] as const).flatMap((window): readonly Finding[] => {
    const { old, next } = runsOfVersions(method, window, split);
    // The window begins before the new pod did. Only the old version's calls since then are
    // comparable, and all of its failures may be among them.
    const oldCalls = Math.min(countOf(old), countOf(next) * (1 / split.podShare - 1));
    if (!isWorse(next, oldCalls > 0 ? old.failed / oldCalls : 0)) return [];
    const message = describe(name, next, old);
    const callShare = countOf(next) / (countOf(next) + oldCalls);
    if (next.failed < BAD_CALLS_MIN || chanceOf(next.failed, old.failed, callShare) > CHANCE_MAX)
      return [{ kind: "Weak", message }];
    const isCurrent = latest.old.ok > 0 && isWorse(latest.next, failedShareOf(latest.old));
    return [{ kind: isCurrent ? "Current" : "Past", message }];
  });
}

/**
 * Reports a method that fails in part in both versions. That is the start of an outage, or the new
 * pod sends calls that no version can serve; only time tells which.
 */
export function findUnsettled(name: string, method: MethodRuns, split: Split): readonly Finding[] {
  const { old, next } = runsOfVersions(method, "latest", split);
  const isPartial = failedShareOf(old) > UNRELIABLE_SHARE && !failsInOldPods(method, split);
  return isPartial ? [{ kind: "Weak", message: describe(name, next, old) }] : [];
}

/** True if nearly all of the old version's latest calls have failed. */
export function failsInOldPods(method: MethodRuns, split: Split): boolean {
  return failedShareOf(runsOfVersions(method, "latest", split).old) > OUTAGE_SHARE;
}

/**
 * Judges a method once the old pods are being replaced. If it failed in part in those too, it
 * counts only if the rollout has made all of its calls fail.
 */
export function judgeAfterHold(
  name: string,
  method: MethodRuns,
  split: Split,
  wasFailing: boolean,
): readonly Finding[] {
  const { old } = runsOfVersions(method, "long", split);
  const { ok, failed } = totalRuns(method, "latest");
  const wasReliable = !wasFailing && failedShareOf(old) <= UNRELIABLE_SHARE;
  const isTotal = old.ok > 0 && ok === 0 && failed >= BAD_CALLS_MIN;
  return wasReliable || isTotal ? findFailing(name, method) : [];
}

/** Judges a method that worked before the edit by the runs of all pods together. */
export function findFailing(name: string, method: MethodRuns): readonly Finding[] {
  const runs = totalRuns(method, "short");
  if (runs.failed < BAD_CALLS_MIN || failedShareOf(runs) <= MARGIN) return [];
  const kind = failedShareOf(totalRuns(method, "latest")) > MARGIN ? "Current" : "Past";
  const share = percent(failedShareOf(runs));
  return [{ kind, message: `${share} of calls failed in ${name}, which worked before the edit` }];
}

/** True if all of the latest calls have failed, and the new pods cannot have got them all. */
export function failsEverywhere(method: MethodRuns, { podShare }: Split): boolean {
  const { ok, failed } = totalRuns(method, "latest");
  return ok === 0 && podShare ** failed <= CHANCE_MAX;
}

/** True if the latest calls took about as long in the old version as in the new one. */
export function isEquallySlow(method: MethodRuns, split: Split): boolean {
  const { old, next } = runsOfVersions(method, "latest", split);
  if (old.seconds === 0 || countOf(old) === 0 || countOf(next) === 0) return false;
  return old.seconds / countOf(old) >= (next.seconds / countOf(next)) * EQUALLY_SLOW;
}

/**
 * Chernoff's bound on the chance that failures divide this unevenly between two equally good
 * versions, of which the new one gets `callShare` of the calls.
 */
function chanceOf(nextFailed: number, oldFailed: number, callShare: number): number {
  const term = (failed: number, share: number): number =>
    failed === 0 ? 0 : failed * Math.log(failed / ((nextFailed + oldFailed) * share));
  return Math.exp(-term(nextFailed, callShare) - term(oldFailed, 1 - callShare));
}

function describe(name: string, next: Runs, old: Runs): string {
  const before = `${percent(failedShareOf(old))} with the old version`;
  return `${percent(failedShareOf(next))} of calls failed in ${name} (${before})`;
}

function countOf({ ok, failed }: Runs): number {
  return ok + failed;
}
