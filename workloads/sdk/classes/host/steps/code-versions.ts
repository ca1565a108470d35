// Which code has written the records of a call, and whether the call belongs to other code.
import type { CodeVersion, StepFacts } from "#api/workload/oaas/calls/step-records.ts";

import type { Journal } from "./journal.ts";

/**
 * Whether both are the same code, even if their pods differ in resources, variables or the release
 * of the platform. If one has no hash, they are compared by revision.
 */
export function isSameCode(one: CodeVersion, other: CodeVersion): boolean {
  if (one.codeHash !== undefined && other.codeHash !== undefined) {
    return one.codeHash === other.codeHash;
  }
  return one.revision !== undefined && one.revision === other.revision;
}

/**
 * The revision that must continue a call in place of the running code; undefined if there is none.
 * `serving` lists the revisions of a rollout. Only the writer of the latest result counts, so that
 * two versions never leave a call to each other.
 */
export function otherOwnerOf(
  journal: CodeVersion & Pick<Journal, "entries">,
  serving: readonly string[],
): string | undefined {
  let latest: StepFacts = {};
  for (const [, record] of journal.entries()) {
    const isLater = (record.number ?? 0) >= (latest.number ?? 0);
    if (isLater && record.revision !== undefined) latest = record;
  }
  return isSameCode(latest, journal) ? undefined : serving.find((one) => one === latest.revision);
}
