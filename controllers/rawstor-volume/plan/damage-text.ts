// Describes the damaged blocks and snapshots of a volume's copies, with offsets in the volume.
import type { MapCopy, MapStripe, ObjectDamage } from "#api/rawstor/v1alpha1/index.ts";

import type { Place } from "./placement.ts";

/** The most ranges listed in a message, to keep it short. The OstTarget lists more. */
const RANGES_MAX = 8;

/** Describes the damage in the map's object; undefined if no target of these copies reports any. */
export function damageText(
  map: { readonly id: string; readonly stripe: MapStripe | undefined },
  copies: readonly MapCopy[],
  places: readonly Place[],
): string | undefined {
  const reports = copies.flatMap(({ target }) => {
    const place = places.find((one) => one.target === target);
    const found = place?.damage?.find(({ id }) => id === map.id);
    return found === undefined ? [] : [{ target, found }];
  });
  const blocks = reports.flatMap(({ target, found }) => {
    if (found.blocks === 0) return [];
    const ranges = rangesInVolume(found, map.stripe);
    const shown = ranges.length > RANGES_MAX ? [...ranges.slice(0, RANGES_MAX), "..."] : ranges;
    const where = shown.length === 0 ? "" : ` (bytes ${shown.join(", ")})`;
    return [`${found.blocks} on ${target}${where}`];
  });
  const snapshots = reports.flatMap(({ target, found }) =>
    found.snapshots === undefined ? [] : [`${found.snapshots} on ${target}`],
  );
  const parts = Object.entries({ blocks, snapshots })
    .filter(([, list]) => list.length > 0)
    .map(([what, list]) => `damaged ${what}: ${list.join(", ")}`);
  return parts.length === 0 ? undefined : parts.join("; ");
}

/** Formats each range as "first-last". A range of a stripe is split at chunk boundaries. */
function rangesInVolume(
  { ranges = [] }: ObjectDamage,
  stripe: MapStripe | undefined,
): readonly string[] {
  const { index = 0, count = 1, chunkBytes = Number.MAX_SAFE_INTEGER } = stripe ?? {};
  const texts: string[] = [];
  for (const { offset, lengthBytes } of ranges) {
    for (let at = offset; at < offset + lengthBytes && texts.length <= RANGES_MAX;) {
      const within = at % chunkBytes;
      const size = Math.min(chunkBytes - within, offset + lengthBytes - at);
      const first = (Math.floor(at / chunkBytes) * count + index) * chunkBytes + within;
      texts.push(`${first}-${first + size - 1}`);
      at += size;
    }
  }
  return texts;
}
