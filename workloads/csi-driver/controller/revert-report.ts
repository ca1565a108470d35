// What the annotations of a claim say about its request to revert. Pure.
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { MapRevert, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";

import type { Claim } from "./kube-objects.ts";
import { nameUuidOf } from "./names.ts";

/** The state of a request. Only `Pending` and `Reverting` change by themselves. */
export interface RevertReport {
  readonly phase: "Pending" | "Reverting" | "Done" | "Failed" | "Ignored";
  readonly message: string;
}

const AGAIN = "To ask again, set a new value, such as SNAPSHOT/2";

/** The id under which the map remembers the request with this value. */
export function revertIdOf(value: string): string {
  return nameUuidOf(value).replaceAll("-", "").slice(0, 16);
}

/** The value of the request that has no final report yet, also if the user has removed it since. */
export function openRequestOf({ metadata: { annotations = {} } }: Claim): string | undefined {
  const [, shown, phase] = /^(.*): (\w+)$/s.exec(annotations[ANNOTATIONS.revertStatus] ?? "") ?? [];
  const value = annotations[ANNOTATIONS.revertTo] ?? shown;
  const isOpen = value !== shown || phase === "Pending" || phase === "Reverting";
  return isOpen ? value : undefined;
}

/** The report for a request that the map remembers. */
export function revertReportOf(map: RawstorMap, id: string): RevertReport {
  const { requests = [], refusal, last } = map.spec.reverts ?? {};
  if (last?.id === id) return reportOfRun(map, last);
  const isRefused = requests.at(-1) === id && refusal !== undefined;
  const why = isRefused ? `Refused: ${refusal}` : "This value has been used before";
  if (last !== undefined && last.state !== "Ended") {
    const { message } = reportOfRun(map, last);
    return { phase: "Reverting", message: `${why}. The earlier revert goes on. ${message}` };
  }
  return { phase: isRefused ? "Failed" : "Ignored", message: `${why}. ${AGAIN}` };
}

function reportOfRun({ spec, status }: RawstorMap, last: MapRevert): RevertReport {
  const { state, failure, doneBytes = 0, totalBytes = Infinity } = last;
  if (state === "Preparing") return { phase: "Reverting", message: "Taking the safety snapshot" };
  const safety = snapshotOf(spec, last.safetyId);
  const undo =
    safety?.state === "Ready" && safety.deleteWhenRead !== true
      ? `. VolumeSnapshot ${safety.name} has the content from before the revert`
      : "";
  if (state === "Ended") {
    if (failure === undefined) return { phase: "Done", message: `The volume is reverted${undo}` };
    return { phase: "Failed", message: `The volume is as it was, because ${failure}. ${AGAIN}` };
  }
  const what = failure === undefined ? "Copying" : `Going back, because ${failure}`;
  const percent = String(Math.floor((100 * doneBytes) / totalBytes));
  const trouble = status?.work?.trouble === undefined ? "" : `; ${status.work.trouble}`;
  return { phase: "Reverting", message: `${what}: ${percent}%${trouble}${undo}` };
}
