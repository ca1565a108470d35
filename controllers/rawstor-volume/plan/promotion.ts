// Promotes the copy that a user names in an annotation. Pure.
//
// A promotion throws away the writes that the copy lacks. An annotation can stay in Git long after
// its outage, so it expires once its copy is current in a healthy volume.
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { RawstorMap, RawstorMapSpec, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn, type WantedChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { mayStayMixed } from "#api/workload/rawstor/volume/volume-revert.ts";
import { present } from "#controllers/objects/index.ts";

import { servedCopies } from "./kept-copies.ts";
import type { Place } from "./placement.ts";

type ObservedMap = Pick<RawstorMap, "spec" | "status">;

/** The part of a pass's observation that a promotion depends on. */
interface Observed {
  readonly volume: RawstorVolume;
  readonly map?: ObservedMap;
  readonly laterStripes?: readonly (ObservedMap | undefined)[];
  readonly places: readonly Place[];
}

/**
 * A promotion is allowed if no current copy serves, or if clients cannot continue because the copy
 * lacks writes that only a lost copy had.
 */
export function promotions(observed: Observed, map: ObservedMap): readonly WantedChange[] {
  const copy = map.spec.copies.find(({ target }) => target === requestedTarget(observed));
  if (copy === undefined || promotionObstacle(observed, map.spec) !== undefined) return [];
  const current = copiesIn(map.spec, "Current").length;
  const served = servedCopies(observed, map).length;
  const isStuck = map.status?.work?.trouble !== undefined && served < current;
  const mayCount = copy.state === "Current" ? isStuck : served === 0;
  return mayCount ? [{ kind: "promote", target: copy.target }] : [];
}

/** Why the requested promotion does not run, and how to make it run. */
export function promotionObstacle(observed: Observed, spec: RawstorMapSpec): string | undefined {
  const { volume, map: first } = observed;
  const copy = spec.copies.find(({ target }) => target === requestedTarget(observed));
  if (copy === undefined) return undefined;
  const { target, state, disk } = copy;
  if (volume.status?.expiredPromotion === target) {
    return `annotation ${ANNOTATIONS.promoteCopy} is older than this outage: remove it first`;
  }
  if (volume.metadata.annotations?.[ANNOTATIONS.acceptMixedCopy] === target) return undefined;
  const anyway = `annotation ${ANNOTATIONS.acceptMixedCopy}=${target} promotes it anyway`;
  if (mayStayMixed({ ...spec, ...present({ reverts: first?.spec.reverts }) }, target)) {
    return (
      `the copy on ${target} may hold a mix of the states before and after a revert; ${anyway}, ` +
      "and it should be reverted again"
    );
  }
  // A copy has a recorded disk only if it was complete, and no rebuild has begun on it since.
  const isWhole = state === "Current" || disk !== undefined;
  return isWhole ? undefined : `the copy on ${target} is incomplete or empty; ${anyway}`;
}

/** The value of `status.expiredPromotion`. */
export function expiredPromotionOf(observed: Observed): string | undefined {
  const { volume, map, laterStripes = [] } = observed;
  const target = requestedTarget(observed);
  const isHealthy = (one: ObservedMap | undefined): boolean =>
    one !== undefined &&
    servedCopies(observed, one).length === copiesIn(one.spec, "Current").length &&
    one.spec.copies.every((copy) => copy.target !== target || copy.state === "Current");
  const isExpired =
    volume.status?.expiredPromotion === target || [map, ...laterStripes].every(isHealthy);
  return isExpired ? target : undefined;
}

/** The target that the annotation names, if a copy is on it or the request has expired. */
function requestedTarget({ volume, map, laterStripes = [] }: Observed): string | undefined {
  const target = volume.metadata.annotations?.[ANNOTATIONS.promoteCopy];
  const copies = [map, ...laterStripes].flatMap((one) => one?.spec.copies ?? []);
  const isKnown = copies.some((copy) => copy.target === target);
  return isKnown || volume.status?.expiredPromotion === target ? target : undefined;
}
