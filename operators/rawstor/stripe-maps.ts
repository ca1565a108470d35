// Makes the later stripes of a volume follow stripe 0 when that is retained or deleted. It works
// from the maps, because the CSI driver deletes only stripe 0 and the RawstorVolume may be gone by
// then. A stripe 0 that is missing deletes nothing: its map may be lost while its data is not.
import { errorMessage } from "#api/base/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { isLaterStripe } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { MAP } from "#controllers/rawstor-volume/observe.ts";
import type { VolumeCall } from "#controllers/rawstor-volume/plan/plan.ts";
import type { VolumePort } from "#controllers/rawstor-volume/port.ts";
import type { Live, Manager, Reader } from "#controllers/runtime/index.ts";

import { addSweeper, type Sweep, type SweepParts } from "./sweeper.ts";

const RETRY_MS = 5_000;

/** Retains and deletes later stripes while this replica leads. */
export function keepStripeMaps(
  manager: Manager,
  parts: SweepParts & { readonly port: VolumePort },
): void {
  const view = manager.view([{ kind: MAP }]);
  const sweep: Sweep = async (signal) => {
    let dueMs = Infinity;
    for (const call of view.reader.list(MAP).flatMap((map) => callOf(map, view.reader) ?? [])) {
      try {
        await parts.port.change(call, signal);
      } catch (cause: unknown) {
        if (signal.aborted) break;
        const fields = { map: call.id, error: errorMessage(cause) };
        parts.log.warn("the map of a stripe could not be changed", fields);
        dueMs = parts.clock.nowMs() + RETRY_MS;
      }
    }
    return dueMs;
  };
  addSweeper(manager, { name: "stripe-maps", view, begin: () => sweep }, parts);
}

function callOf({ metadata, spec }: Live<RawstorMap>, reader: Reader): VolumeCall | undefined {
  if (!isLaterStripe(spec) || metadata.deletionTimestamp !== undefined) return undefined;
  const first = reader.get(MAP, { namespace: "", name: spec.stripe?.volumeId ?? "" });
  if (first === undefined) return undefined;
  const id = metadata.name;
  if (isReleasing(first)) return { kind: "delete-map", id };
  const uid = spec.volume?.uid;
  const isOwned = uid === first.spec.volume?.uid && first.metadata.deletionTimestamp === undefined;
  if (uid === undefined || isOwned) return undefined;
  return { kind: "change-map", id, change: { kind: "disown", uid, selector: first.spec.selector } };
}
