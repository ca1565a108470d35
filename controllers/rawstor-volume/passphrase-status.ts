// The condition PassphraseChanged, from what mds has reported in the map. Pure.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Observed } from "./plan/plan.ts";
import type { computeStatus } from "./status.ts";

type Status = ReturnType<typeof computeStatus>;

const UNSEEN = "mds has not begun; if this lasts, upgrade it";

/** Adds the condition PassphraseChanged to `status`, if the spec asks for a change. */
export function withPassphraseStatus({ volume, map }: Observed, status: Status): Status {
  const id = volume.spec.passphraseChange;
  if (id === undefined) return status;
  const request = map?.spec.passphraseChange;
  const { done = false, message = UNSEEN } = request?.id === id ? request : {};
  const type = conditions.PASSPHRASE_CHANGED;
  const changed: ConditionDraft = done
    ? { type, status: "True", reason: REASONS.Succeeded, message: `${id}: ${message}` }
    : {
        type,
        status: "False",
        reason: REASONS.Pending,
        message: `${id}: keep both passphrases: ${message}`,
      };
  return { ...status, conditions: [...status.conditions, changed] };
}
