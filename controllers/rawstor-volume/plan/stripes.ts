// The plan for all maps of a volume. `plan` decides for stripe 0, or for the only map of a whole
// volume; this file creates the later stripes and keeps them in the same way. Pure.
import { REASONS } from "#api/meta/index.ts";
import type { MapStripe } from "#api/rawstor/v1alpha1/index.ts";
import { copyBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";
import { stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import { withMoves } from "./moves/plan.ts";
import { withPromised, type Place } from "./placement.ts";
import type { Observed, ObservedMap, VolumeCall, VolumeDefaults, VolumePlan } from "./plan.ts";
import { createMap, plan, planMap, wantedBytes, wasAllocated } from "./plan.ts";
import { placeStripes } from "./stripe-placement.ts";

/** Decides what happens next to any volume. */
export function planVolume(observed: Observed, now: Date, defaults: VolumeDefaults): VolumePlan {
  return withMoves(observed, planStripes(observed, now, defaults), now, defaults);
}

function planStripes(observed: Observed, now: Date, defaults: VolumeDefaults): VolumePlan {
  const { volume, map: first, laterStripes = [] } = observed;
  const own = plan(observed, now, defaults);
  const layout = first?.spec.stripe;
  if (first === undefined || layout === undefined || own.refusal !== undefined) return own;
  // Stripe 0 decides who owns the volume, so an adoption of it must have succeeded first.
  const isOwned = first.spec.volume?.uid === volume.metadata.uid;
  if (!isOwned || first.isGoing || volume.metadata.deletionTimestamp !== undefined) return own;
  const missing = planMissing(observed, first, layout);
  const stripes = [own];
  const avoid = [...targetsOf(observed)];
  let { places } = observed;
  for (const [at, map] of laterStripes.entries()) {
    const added = addedTargets(stripes.at(-1));
    avoid.push(...added);
    places = promise(places, added, [first, ...laterStripes][at]);
    if (map === undefined || map.isGoing) {
      stripes.push({ calls: [], ...(map === undefined ? troubleOf(missing) : { trouble: LOST }) });
      continue;
    }
    const id = stripeIdOf(layout.volumeId, at + 1);
    stripes.push(planMap({ ...observed, places }, { id, map, avoid }, { now, ...defaults }));
  }
  return merge(stripes, missing.calls);
}

const LOST = {
  reason: REASONS.Lost,
  message: "its map was deleted; docs/runbooks/lost-maps.md says when its data remains",
};

/**
 * Creates the maps of later stripes while no client has had the volume. After that a new map would
 * present zeros in place of the stripe's data.
 */
function planMissing(observed: Observed, first: ObservedMap, layout: MapStripe): VolumePlan {
  const { volume, laterStripes = [], places } = observed;
  const indexes = laterStripes.flatMap((map, at) => (map === undefined ? [at + 1] : []));
  if (indexes.length === 0) return { calls: [] };
  // An older mds makes stripe 0, which gives it epoch 1, without waiting for the others.
  if (first.spec.epoch > 1 || wasAllocated(volume)) return { calls: [], trouble: LOST };
  const found = placeStripes(
    {
      volumeId: layout.volumeId,
      sizeBytes: wantedBytes(volume),
      policy: first.spec.policy,
      selector: volume.spec.policy?.selector,
    },
    { layout, indexes, used: targetsOf(observed) },
    places,
  );
  if (found.kind === "short") {
    return { calls: [], trouble: { reason: REASONS.Unschedulable, message: found.message } };
  }
  return { calls: found.stripes.map((stripe) => createMap(volume, stripe, layout)) };
}

function targetsOf({ map, laterStripes = [] }: Observed): readonly string[] {
  return [map, ...laterStripes].flatMap(
    (one) => one?.spec.copies.map(({ target }) => target) ?? [],
  );
}

function addedTargets(stripe: VolumePlan | undefined): readonly string[] {
  return (stripe?.calls ?? []).flatMap((call) => {
    if (call.kind !== "change-map") return [];
    if (call.change.kind === "place") return call.change.copies.map(({ target }) => target);
    return call.change.kind === "add" ? [call.change.copy.target] : [];
  });
}

function promise(
  places: readonly Place[],
  targets: readonly string[],
  map: ObservedMap | undefined,
): readonly Place[] {
  if (map === undefined || targets.length === 0) return places;
  return withPromised(places, targets, copyBytesOf(map.spec));
}

function troubleOf({ trouble }: VolumePlan): Pick<VolumePlan, "trouble"> {
  return trouble === undefined ? {} : { trouble };
}

function merge(stripes: readonly VolumePlan[], creations: readonly VolumeCall[]): VolumePlan {
  const trouble = stripes.find((one) => one.trouble !== undefined)?.trouble;
  const shortage = stripes.find((one) => one.shortage !== undefined)?.shortage;
  const dueInMs = Math.min(...stripes.map((one) => one.dueInMs ?? Infinity));
  return {
    ...stripes[0],
    calls: [...creations, ...stripes.flatMap(({ calls }) => calls)],
    stripes,
    ...(trouble === undefined ? {} : { trouble }),
    ...(shortage === undefined ? {} : { shortage }),
    ...(dueInMs === Infinity ? {} : { dueInMs }),
  };
}
