// Reads from the maps of volumes which targets hold a last copy.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { RAWSTOR_MAP } from "#api/rawstor/v1alpha1/index.ts";
import { lastCopyTargets } from "#api/workload/volume-map.ts";
import type { Reader } from "#controllers/runtime/index.ts";
import { defineKind, watch } from "#controllers/runtime/index.ts";

const MAP = defineKind<RawstorMap>(RAWSTOR_MAP);

/** Degraded volumes that would stop without the target: NAMESPACE/NAME, or the id if retained. */
export function lastCopyOf(target: string, reader: Reader): readonly string[] {
  return reader
    .list(MAP)
    .filter(({ spec }) => lastCopyTargets(spec).includes(target))
    .map(({ metadata, spec: { volume } }) =>
      volume === undefined ? metadata.name : `${volume.namespace}/${volume.name}`,
    )
    .sort();
}

/** Wakes the targets of a volume when its last copies change. */
export const lastCopiesWatch = watch<RawstorMap>({
  kind: MAP,
  wakes: ({ spec }) => spec.copies.map(({ target }) => ({ namespace: "", name: target })),
  matters: ({ spec }, before) =>
    spec.volume?.uid !== before.spec.volume?.uid ||
    lastCopyTargets(spec).join() !== lastCopyTargets(before.spec).join(),
});
