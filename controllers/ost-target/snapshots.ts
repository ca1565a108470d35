// Sums up from the maps of volumes which snapshots a target stores. Snapshots of deleted volumes
// have no RawstorVolume that could show them, so the targets do.
import { RAWSTOR_MAP, type RawstorMap, type TargetSnapshots } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { sizeText } from "#controllers/objects/index.ts";
import { defineKind, type Reader, type Tally } from "#controllers/runtime/index.ts";

const MAP = defineKind<RawstorMap>(RAWSTOR_MAP);

const COUNTS = sumByTarget("snapshots", ({ spec }) => spec.snapshots?.length ?? 0);
const ORPHANS = sumByTarget("orphaned-snapshots", ({ spec }) =>
  spec.volume === undefined ? (spec.snapshots?.length ?? 0) : 0,
);
const BYTES = sumByTarget("snapshot-bytes", ({ spec, status }) =>
  (status?.snapshots ?? [])
    .filter(({ id }) => spec.snapshots?.some((one) => one.id === id) === true)
    .reduce((sum, { usedBytes }) => sum + usedBytes, 0),
);

function sumByTarget(name: string, amountOf: (map: RawstorMap) => number): Tally<RawstorMap> {
  return {
    kind: MAP,
    name,
    amounts: (map) => {
      const amount = amountOf(map);
      return amount === 0
        ? []
        : copiesIn(map.spec, "Current").map(({ target }) => [target, amount]);
    },
  };
}

/** The snapshots of the current copies on a target; undefined if there are none. */
export function snapshotsOn(target: string, reader: Reader): TargetSnapshots | undefined {
  const count = reader.sums(COUNTS).get(target);
  if (count === undefined) return undefined;
  const orphans = reader.sums(ORPHANS).get(target) ?? 0;
  const usedBytes = reader.sums(BYTES).get(target) ?? 0;
  return { count, orphans, usedBytes, used: sizeText(usedBytes) };
}
