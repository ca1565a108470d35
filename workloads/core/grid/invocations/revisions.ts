// Decides when other code makes a workflow due before its time.
//
// The operator tells a data pod which revisions serve, but that news can be late, or can miss a
// short deploy. So a call remembers the revision that its runner has reported. If the pod did not
// expect that one, it cannot tell a revert from news that is still on its way, and runs the call
// again after pauses that grow while this lasts.
//
// `Invocation.revision` is the list of the serving revisions if it includes the reported one.
// Otherwise it is that list, the reported revision and a count of such runs, separated by spaces.
// An older release takes the second form for other code, and runs the call once.
import { backoffMs } from "#api/base/index.ts";

import type { Invocation } from "./invocation.ts";

const UNEXPECTED_BACKOFF = { baseMs: 5_000, maxMs: 3_600_000 };

/** The `revision` that an attempt stores. `serving` and `reported` are empty if unknown. */
export function planRevision(
  { revision = "" }: Pick<Invocation, "revision">,
  serving: string,
  reported: string,
): string {
  if (serving === "" || reported === "" || serving.split(",").includes(reported)) return serving;
  const head = `${serving} ${reported} `;
  return `${head}${revision.startsWith(head) ? Number(revision.slice(head.length)) + 1 : 0}`;
}

/** Whether the call should run now, because other code than its last may serve. */
export function meetsOtherCode(call: Invocation, serving: string, nowMs: number): boolean {
  if (serving === "" || call.revision === undefined || call.revision === serving) return false;
  const [expected, reported, count] = call.revision.split(" ");
  if (expected !== serving) return reported !== serving;
  const ranAtMs = call.lastError?.atMs ?? call.resumedAtMs ?? call.durable?.acceptedAtMs ?? 0;
  return Math.abs(nowMs - ranAtMs) >= backoffMs(UNEXPECTED_BACKOFF, Number(count));
}
