// The part of a volume's status that reports a revert to one of its snapshots. Pure.
import { conditions, REASONS } from "#api/meta/index.ts";
import type { MapRevert } from "#api/rawstor/v1alpha1/index.ts";

import type { Observed } from "./plan/plan.ts";
import type { computeStatus } from "./status.ts";

type Status = ReturnType<typeof computeStatus>;

/** A volume is not Ready during a revert. Another reason for that, such as Lost, is kept. */
export function withRevertStatus({ map }: Observed, status: Status): Status {
  const revert = map?.spec.reverts?.last;
  const { READY, RECONCILING } = conditions;
  const isReady = status.conditions.some((one) => one.type === READY && one.status === "True");
  if (revert === undefined || revert.state === "Ended" || !isReady) return status;
  const cause = { reason: REASONS.Reverting, message: textOf(revert, map?.status?.work?.trouble) };
  return {
    ...status,
    conditions: [
      { type: READY, status: "False", ...cause },
      { type: RECONCILING, status: "True", ...cause },
      ...status.conditions.filter(({ type }) => type !== READY && type !== RECONCILING),
    ],
  };
}

function textOf(revert: MapRevert, trouble: string | undefined): string {
  const { state, snapshotId, doneBytes = 0, totalBytes = Infinity } = revert;
  if (state === "Preparing") return "taking the safety snapshot";
  const percent = Math.floor((100 * doneBytes) / totalBytes);
  const text = `reverting to snapshot ${snapshotId}: ${percent}%`;
  return trouble === undefined ? text : `${text}; ${trouble}`;
}
