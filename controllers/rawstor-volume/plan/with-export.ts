// Joins the plan for a volume's data with that for its NBD export. Pure.
import type { Rendered } from "#controllers/objects/index.ts";

import { renderExport } from "../render.ts";
import { exportEnding, planExport } from "./export.ts";
import type { VolumeFinalization } from "./finalize.ts";
import { finalize } from "./finalize.ts";
import type { Observed, VolumeDefaults, VolumePlan } from "./plan.ts";

/** The plan for the data, with the calls of the export. */
export function planWithExport(observed: Observed, data: VolumePlan): VolumePlan {
  if (data.refusal !== undefined) return data;
  return { ...data, calls: [...data.calls, ...planExport(observed)] };
}

/** The export ends first, so that it flushes its writes and leaves no attachment behind. */
export function finalizeWithExport(
  observed: Observed,
  _now: Date,
  defaults: VolumeDefaults,
): VolumeFinalization & { readonly children?: readonly Rendered[] } {
  const ending = exportEnding(observed);
  if (ending === undefined) return finalize(observed);
  return { kind: "waiting", ...ending, children: renderExport(observed, defaults) };
}
