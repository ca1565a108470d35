// Layers that may have lost journal records. Such a layer would show newer data with valid
// checksums, and so would all older ones, which read through it. They go back to `filling`, which
// no client treats as a snapshot, until a client has compared them with another copy.
import type { OstDamage } from "#api/workload/rawstor/ost.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";

import { OstError } from "../errors.ts";
import type { Chain } from "./chain.ts";
import type { Layer } from "./layer.ts";
import { promisedBytesOf } from "./reservation.ts";

/** Whether the layer waits to be filled again. */
export function isRefused({ header }: Layer): boolean {
  return header.state === "filling" && header.refusedSince !== undefined;
}

/** The error for a request that a refused layer does not serve. */
export function refusalOf({ name }: Layer): OstError {
  return new OstError("OST_DAMAGED", `layer ${name} may be wrong: its journal was damaged`);
}

/** Durably refuses the complete layers that read from one which may lack records. Returns them. */
export async function refuseAffected(
  chain: Chain,
  mayLack: (layer: ObjectId) => boolean,
): Promise<readonly Layer[]> {
  const affected = chain.layers
    .slice(0, chain.layers.findLastIndex(({ id }) => mayLack(id)) + 1)
    .filter(({ state }) => state === "complete");
  const refusedSince = new Date().toISOString();
  for (const layer of affected) {
    // The reservation of a filling layer counts against the disk, so a reservation that has lapsed
    // must not be revived.
    const reservedBytes = layer.storedBytes + promisedBytesOf(chain, layer);
    await layer.update({ state: "filling", reservedBytes, refusedSince });
  }
  return affected;
}

/** The damage of a disk, with the number of refused layers of each object. Oldest first. */
export function withRefusedLayers(
  damage: readonly OstDamage[],
  layers: Iterable<{ readonly layer: Layer }>,
): readonly OstDamage[] {
  const byObject = new Map(damage.map((one) => [one.id, one]));
  for (const { layer } of layers) {
    if (!isRefused(layer)) continue;
    const id = layer.place.object;
    const known: OstDamage = byObject.get(id) ?? {
      id,
      blocks: 0,
      since: layer.header.refusedSince ?? "",
    };
    byObject.set(id, { ...known, snapshots: (known.snapshots ?? 0) + 1 });
  }
  return [...byObject.values()].sort((a, b) => a.since.localeCompare(b.since));
}
