// Fills the layers of a current replica again after its target has refused them, because their
// journal was damaged (docs/design/snapshots.md). The replica stays current: its live object is
// intact.
import type { MapCopy, MapSnapshot, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { readyLayers, snapshotsMissingOn } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import type { LayerInfo } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import type { LayerLink } from "./layer-link.ts";
import { LayerRebuild, type LayerRebuildParts } from "./layer-rebuild.ts";

/** The layers of one current replica. */
export interface Listing {
  readonly copy: LayerLink;
  readonly layers: readonly LayerInfo[];
}

/** The state of a layer on a replica; undefined if the replica lacks it. */
export function stateIn({ layers }: Listing, name: string): LayerInfo["state"] | undefined {
  return layers.find((one) => one.name === name)?.state;
}

/**
 * For a snapshot that no current replica serves: the other replicas that have it, and whether the
 * volume lacks redundancy until they return; a move or a drain can wait. The listing of a syncing
 * replica overrules the map, since its disk may be new or damaged as well.
 */
export function absentHolders(
  spec: RawstorMapSpec,
  { id, layer = "" }: MapSnapshot,
  syncing: readonly Listing[],
): { readonly targets: readonly string[]; readonly isRebuildWaiting: boolean } {
  const away = spec.copies.filter(({ state }) => state !== "Current");
  const lacks = ({ target }: MapCopy): boolean =>
    snapshotsMissingOn(spec, target).some((one) => one.id === id) ||
    syncing.some((one) => one.copy.target === target && stateIn(one, layer) !== "complete");
  const isShort = spec.copies.length - away.length < spec.policy.copies;
  return {
    targets: away.filter((copy) => !lacks(copy)).map(({ target }) => target),
    isRebuildWaiting: isShort && away.some((copy) => copy.retiring !== true && lacks(copy)),
  };
}

/**
 * Fills the refused layers of `listing`, newest first, from the replicas of `all`. Returns false if
 * it stopped at one that no current replica has.
 */
export async function refillLayers(
  { membership, io, throttle }: Pick<LayerRebuildParts, "membership" | "io" | "throttle">,
  listing: Listing,
  all: readonly Listing[],
): Promise<boolean> {
  const ready = readyLayers(membership.spec);
  const refused = ready.filter((name) => stateIn(listing, name) === "filling");
  if (refused.length === 0) return true;
  const rebuild = new LayerRebuild({
    membership,
    io,
    link: listing.copy.link,
    throttle,
    onProgress: () => Promise.resolve(),
  });
  for (const name of refused.reverse()) {
    if (!all.some((one) => stateIn(one, name) === "complete")) return false;
    await rebuild.fillLayer(name, ready[ready.indexOf(name) + 1]);
    // A new connection leaves the layer incomplete, and it must not be the base of the next one.
    const layers = await listing.copy.list();
    if (stateIn({ copy: listing.copy, layers }, name) === "complete") continue;
    throw new RawstorError("RAWSTOR_BUSY", `${listing.copy.target}: layer ${name} is incomplete`);
  }
  return true;
}
