// Judges the calls that data pods or gateways have made in the last five minutes. An entry has no
// counts, so that status stays the same while a fault lasts. It has no error text either, which the
// rules of the class protect.
import { cutText } from "#api/base/index.ts";
import { REASONS } from "#api/meta/index.ts";
import type { FailingFunction } from "#api/oaas/v1alpha1/index.ts";

import { present } from "../present.ts";

/** Calls fail often from this number and above this share. That ends at half of either. */
const FAILED = { min: 5, share: 0.05 };
/** The limits of `status.failingFunctions`. */
const ENTRIES_MAX = 32;
const MESSAGE_LENGTH_MAX = 1_000;
/** The entries of one version and reason, so that a replaced version cannot fill the list. */
const PER_VERSION_MAX = 3;

/** One caller's runs of one version of a function. A text is empty if it is unknown. */
export interface CountedRuns {
  readonly collection: string;
  readonly function: string;
  readonly revision: string;
  readonly runs: number;
  readonly failed: number;
  readonly code: string;
  readonly crash?: Readonly<Record<"object" | "cause" | "line", string>> | undefined;
}

/** The versions of one class's functions whose calls fail often or crash, in a stable order. */
export function judgeRuns(
  reports: readonly CountedRuns[],
  earlier: readonly FailingFunction[] = [],
): readonly FailingFunction[] {
  const troubled = reports.filter(({ failed, crash }) => failed > 0 || crash !== undefined);
  const found = distinct(troubled.map(({ revision }) => revision)).flatMap((revision) => {
    const versions = distinct(troubled.map((one) => one.function)).map((name): Version => {
      const all = reports.filter((one) => one.function === name);
      return { name, revision, all, own: all.filter((one) => one.revision === revision) };
    });
    return [
      ...versions.flatMap((one) => failureRateOf(one, earlier) ?? []).slice(0, PER_VERSION_MAX),
      ...versions.flatMap((one) => crashOf(one) ?? []).slice(0, PER_VERSION_MAX),
    ];
  });
  return found.slice(0, ENTRIES_MAX);
}

/** A version of a function, with the reports about it and about all versions of that function. */
interface Version {
  readonly name: string;
  readonly revision: string;
  readonly own: readonly CountedRuns[];
  readonly all: readonly CountedRuns[];
}

function failureRateOf(
  version: Version,
  earlier: readonly FailingFunction[],
): FailingFunction | undefined {
  const { name, revision, own, all } = version;
  const reason = REASONS.FailureRate;
  const wasFailing = earlier.some(
    (one) => one.name === name && (one.revision ?? "") === revision && one.reason === reason,
  );
  const failed = own.reduce((sum, one) => sum + one.failed, 0);
  // A pod that never answers names no revision, so those runs alone could all be failures.
  const runs = (revision === "" ? all : own).reduce((sum, one) => sum + one.runs, 0);
  const factor = wasFailing ? 0.5 : 1;
  const example = own.find((one) => one.failed > 0);
  if (!example || failed < FAILED.min * factor || failed <= runs * FAILED.share * factor)
    return undefined;
  const code = example.code === "" ? "" : ` (${example.code})`;
  const message = `calls of ${example.collection}.${name} fail often${code}`;
  return entryOf(version, reason, message);
}

function crashOf(version: Version): FailingFunction | undefined {
  const example = version.own.find(({ crash }) => crash !== undefined);
  if (example?.crash === undefined) return undefined;
  const { object, cause, line } = example.crash;
  const on = object === "" ? "" : ` on object ${JSON.stringify(object)}`;
  const why = line === "" ? cause : `${cause} at ${line}`;
  const message = `${example.collection}.${version.name}${on} crashed its process (${why})`;
  return entryOf(version, REASONS.Crashing, message);
}

function entryOf(
  { name, revision }: Version,
  reason: FailingFunction["reason"],
  text: string,
): FailingFunction {
  const message = cutText(text, MESSAGE_LENGTH_MAX);
  return present({ name, revision: revision || undefined, reason, message });
}

function distinct(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort();
}
