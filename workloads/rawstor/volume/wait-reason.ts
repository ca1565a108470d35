// Explains why the requests of a volume are waiting, for logs, Events and conditions.
import type { CopyFailure, VolumeState } from "#workloads/core/rawstor/volume/index.ts";

import type { Membership } from "./membership.ts";

const FAILURES: Readonly<Record<CopyFailure, string>> = {
  gone: "is unavailable",
  full: "is full",
  broken: "has a failing disk",
  damaged: "has damaged blocks",
};

/** Describes in one line why I/O is stalled. The text changes only when the causes change. */
export function waitReason(
  { members, minCopies }: VolumeState,
  membership: Membership,
  fullTarget: string | undefined,
): string {
  const all = [...members.values()];
  const reasons = all.flatMap(({ target, failure }) => {
    if (membership.links.get(target)?.hasLostWrites === true) {
      return [`target ${target} restarted and may have lost writes`];
    }
    const cause = failure ?? (target === fullTarget ? "full" : undefined);
    return cause === undefined ? [] : [`target ${target} ${FAILURES[cause]}`];
  });
  const count = all.filter(({ state }) => state === "Current").length;
  if (count < minCopies) {
    reasons.push(`writes need ${String(minCopies)} current copies and have ${String(count)}`);
  }
  if (membership.isMdsUnreachable) reasons.push("mds does not answer");
  return reasons.length === 0 ? "a target is slow to answer" : reasons.join("; ");
}
