// Keeps the copies of one map on targets that serve, whether a RawstorVolume owns the map or its
// data is retained. Pure.
import type { LabelSelector } from "#api/meta/index.ts";
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { MakingChange, WantedChange } from "#api/workload/volume-map.ts";
import { changeMap } from "#api/workload/volume-map.ts";

import type { Place } from "./placement.ts";
import { place } from "./placement.ts";

/** A map, and the targets that it may use. */
export interface Copies {
  readonly id: string;
  readonly spec: RawstorMapSpec;
  readonly selector: LabelSelector | undefined;
}

/** A target that has not served for `replaceAfterMs` is replaced. */
export interface Timing {
  readonly now: Date;
  readonly replaceAfterMs: number;
}

/** Changes of the map, in order. */
export interface CopiesPlan {
  readonly changes: readonly (WantedChange | MakingChange)[];
  /** Why there is no place for a copy that is missing. */
  readonly shortage?: string;
}

/** No data is lost with a target of a volume that no client has had, and its claim waits. */
const REPLACE_NEW_AFTER_MS = 60_000;

/** Follows disks and addresses of the targets, then adds and retires copies. */
export function planCopies(copies: Copies, places: readonly Place[], timing: Timing): CopiesPlan {
  const wanted = copiesWanted(copies, places, timing);
  return { ...wanted, changes: [...followTargets(copies.spec, places), ...wanted.changes] };
}

function followTargets(spec: RawstorMapSpec, places: readonly Place[]): readonly WantedChange[] {
  const wanted: WantedChange[] = [];
  for (const { target, address } of spec.copies) {
    const { address: now, disk } = places.find((one) => one.target === target) ?? {};
    if (disk !== undefined && changeMap(spec, { kind: "disk", target, disk }).kind === "changed") {
      wanted.push({ kind: "disk", target, disk });
    }
    if (now !== undefined && now !== address) {
      wanted.push({ kind: "move", copy: { target, address: now } });
    }
  }
  return wanted;
}

/**
 * Another copy for each that is lost, on a target that is drained, or wanted since the policy has
 * changed; and once all of those are current, what is too many goes.
 */
function copiesWanted(
  { id, spec, selector }: Copies,
  places: readonly Place[],
  { now, replaceAfterMs }: Timing,
): CopiesPlan {
  const placeOf = (target: string): Place | undefined =>
    places.find((one) => one.target === target);
  const isNew = spec.epoch === 0;
  const lostAfterMs = isNew ? Math.min(REPLACE_NEW_AFTER_MS, replaceAfterMs) : replaceAfterMs;
  const stays = spec.copies.filter(({ target, retiring }) => {
    const found = placeOf(target);
    const isLost = now.getTime() - (found?.downSinceMs ?? Infinity) >= lostAfterMs;
    return retiring !== true && found !== undefined && found.isLeaving !== true && !isLost;
  });
  const isLeft = ({ target }: Place): boolean =>
    spec.copies.some((one) => one.target === target && !stays.includes(one));
  const { copies, failureDomain } = spec.policy;
  const count = copies - stays.length;
  if (count > 0) {
    const found = place(
      {
        volumeId: id,
        sizeBytes: spec.sizeBytes,
        count,
        failureDomain,
        selector,
        taken: stays.map(({ target }) => target),
      },
      places.map((one) => (isLeft(one) ? { closed: "has a retiring copy", ...one } : one)),
    );
    if (found.kind === "short") return { changes: [], shortage: found.message };
    const fresh = found.places.map(({ target, address = "" }) => ({ target, address }));
    if (isNew) {
      const kept = stays.map(({ target, address }) => ({ target, address }));
      return { changes: [{ kind: "place", copies: [...kept, ...fresh] }] };
    }
    return { changes: fresh.map((copy) => ({ kind: "add", copy })) };
  }
  const current = stays.filter(({ state }) => state === "Current");
  if (isNew || current.length < copies) return { changes: [] };
  const surplus = current.slice(copies);
  const going = spec.copies.filter((one) => !stays.includes(one) || surplus.includes(one));
  return {
    changes: going
      .filter(({ retiring }) => retiring !== true)
      .map(({ target }): WantedChange => ({ kind: "retire", target })),
  };
}
