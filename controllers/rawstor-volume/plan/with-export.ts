// Joins the plan for a volume's data with that for its NBD export. Pure.
import { REASONS } from "#api/meta/index.ts";
import { PAUSED_MESSAGE } from "#api/workload/rawstor/volume/volume-pause.ts";
import type { Rendered } from "#controllers/objects/index.ts";

import { renderExport } from "../render.ts";
import { exportEnding, planExport } from "./export.ts";
import { finalize, type VolumeFinalization } from "./finalize.ts";
import type { Observed, VolumeDefaults, VolumePlan } from "./plan.ts";

/** The plan for the data, with the calls of the export. A paused volume has no calls. */
export function planWithExport(observed: Observed, data: VolumePlan): VolumePlan {
  if (hasPausedMap(observed)) return { ...data, calls: [] };
  if (data.refusal !== undefined) return data;
  return { ...data, calls: [...data.calls, ...planExport(observed)] };
}

/** The export ends first, so that it flushes its writes and leaves no attachment behind. */
export function finalizeWithExport(
  observed: Observed,
  _now: Date,
  defaults: VolumeDefaults,
): VolumeFinalization & { readonly children?: readonly Rendered[] } {
  if (hasPausedMap(observed)) {
    return { kind: "waiting", reason: REASONS.Paused, message: PAUSED_MESSAGE };
  }
  const ending = exportEnding(observed);
  if (ending === undefined) return finalize(observed);
  return { kind: "waiting", ...ending, children: renderExport(observed, defaults) };
}

function hasPausedMap({ map, laterStripes = [] }: Observed): boolean {
  return [map, ...laterStripes].some((one) => one?.isPaused === true);
}
