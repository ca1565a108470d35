// The condition that the Environments of this cluster have while its new CA waits for its peers.
import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { ObservedRotation } from "../plan/rotation.ts";

/** The condition AuthorityAcknowledged; none outside of a rotation. */
export function rotationConditions(
  rotation: ObservedRotation | undefined,
): readonly ConditionDraft[] {
  if (rotation === undefined) return [];
  const type = types.AUTHORITY_ACKNOWLEDGED;
  if (rotation.awaited.length === 0) {
    const message = "every peer trusts the new CA, which signs once pods have had time to load it";
    return [{ type, status: "True", reason: REASONS.Available, message }];
  }
  const deadline = new Date(rotation.deadlineMs).toISOString();
  const waits = `the new CA of this cluster waits until ${deadline} to be acknowledged by`;
  const message = `${waits}: ${rotation.awaited.join(", ")}`;
  return [{ type, status: "False", reason: REASONS.Pending, message }];
}
