// The status of a volume none of whose current copies serves. Pure.
//
// A target that does not answer may only be slow, and a promotion would then throw away writes that
// still exist. So a volume is Lost, and a stale copy is offered, only when the disks are gone.
import { ANNOTATIONS, REASONS } from "#api/meta/index.ts";
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { snapshotsMissingOn } from "#api/workload/rawstor/volume/volume-snapshots.ts";

import type { Place } from "./placement.ts";
import type { Observed } from "./plan.ts";
import { promotionObstacle } from "./promotion.ts";

const RUNBOOK = "docs/runbooks/lost-volume.md";

/** The reason and message of Ready. `waits` is the end of a sentence about waiting I/O. */
export function outageOf(
  observed: Observed,
  spec: RawstorMapSpec,
  waits: string,
): { readonly reason: string; readonly message: string } {
  const { places } = observed;
  const current = copiesIn(spec, "Current");
  const names = current.map(({ target }) => target).join(", ");
  const told = `its current copies do not serve: ${names}${waits}`;
  const isLost = current.every((copy) => isGone(copy, places));
  const advice = promotionObstacle(observed, spec) ?? (isLost ? offerOf(spec, places) : undefined);
  return {
    reason: isLost ? REASONS.Lost : REASONS.Unreachable,
    message: `${told}; ${advice ?? `if their disks are lost for good, see ${RUNBOOK}`}`,
  };
}

function isGone({ target, disk }: MapCopy, places: readonly Place[]): boolean {
  const place = places.find((one) => one.target === target);
  if (place === undefined || place.lacksItsDisk === true) return true;
  return disk !== undefined && disk !== (place.disk ?? disk);
}

/** A copy has a recorded disk only if it was complete, and no rebuild has begun on it since. */
function offerOf(spec: RawstorMapSpec, places: readonly Place[]): string | undefined {
  const whole = copiesIn(spec, "Out")
    .filter((copy) => copy.disk !== undefined && !isGone(copy, places))
    .map(({ target }) => {
      const count = snapshotsMissingOn(spec, target).length;
      return count === 0 ? target : `${target} lacks ${String(count)} of the snapshots`;
    });
  if (whole.length === 0) return undefined;
  const way = `annotation ${ANNOTATIONS.promoteCopy} takes a stale copy (${whole.join(", ")})`;
  return `if they are lost, ${way}`;
}
