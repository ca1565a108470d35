// Decides whether another pass follows one whose calls succeeded. No watch reports the effect of a
// call. The extra pass repeats a call only if it must also change a child.

import { isDeepStrictEqual } from "node:util";

import { keyText, type ObjectKey } from "../kinds/kind.ts";
import type { WriteLimits } from "./write-limits.ts";

/** The limit of follow-ups in a row, because calls that hold an observed counter differ forever. */
const FOLLOW_UPS_MAX = 8;
const OBSERVE_RETRY_MS = 1_000;

/** What a pass does: its calls, and its children or its finalizer's last verdict. */
export interface Work {
  readonly calls: readonly unknown[];
  readonly wanted: unknown;
}

/**
 * The delay of the next pass, if one is due. `next` must be planned for the same time as `done`.
 * It is undefined if the effect of the calls could not be observed, which is retried once.
 */
export function followUpMs(
  limits: WriteLimits,
  key: ObjectKey,
  done: Work,
  next: Work | undefined,
): readonly number[] {
  const text = keyText(key);
  if (next === undefined) return limits.countFollowUp(text) === 1 ? [OBSERVE_RETRY_MS] : [];
  if (isNew(next, done)) return limits.countFollowUp(text) <= FOLLOW_UPS_MAX ? [0] : [];
  limits.endFollowUps(text);
  return [];
}

function isNew(next: Work, done: Work): boolean {
  const isMade = (call: unknown): boolean => done.calls.some((one) => isDeepStrictEqual(call, one));
  if (!isDeepStrictEqual(next.wanted, done.wanted)) return true;
  return next.calls.length > 0 && !next.calls.some(isMade);
}
