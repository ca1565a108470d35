// Objects of volumes on targets, by the volume protocol: made closed to clients without the key.
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import type { ObjectId, VolumeTarget } from "#workloads/core/rawstor/ost/index.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { connectWith } from "#workloads/rawstor/volume/open-volume.ts";

import type { TargetObjects } from "./ports.ts";

/** In what a target stores with a volume: its object here is being released. */
export const RELEASED = "isReleased";
/** All replicas are one client to the targets: what one has begun another may end. */
const CLIENT = "mds";

/** Works on targets whose key `keyOf` tells for each volume. */
export function targetObjects(keyOf: (volumeId: string) => Uint8Array): TargetObjects {
  const withTarget = async <T>(
    { address }: MapCopy,
    volumeId: string,
    use: (target: VolumeTarget, id: ObjectId) => Promise<T>,
  ): Promise<T> => {
    const volume = parseObjectId(volumeId);
    if (volume === undefined) throw new RawstorError("RAWSTOR_REFUSED", `${volumeId} is no UUID`);
    const connect = connectWith(() => keyOf(volumeId));
    const target = await connect({ address, volume, client: CLIENT, epoch: 0 });
    try {
      return await use(target, volume);
    } finally {
      target.close();
    }
  };
  return {
    make: (copy, volumeId, spec) =>
      withTarget(copy, volumeId, async (target, id) => {
        // The same each time: the volume may have been edited since another attempt.
        await target.install(1, {});
        const made = await target.open(id);
        if (made === undefined) await target.allocate(id, spec.sizeBytes);
        else if (made.sizeBytes < spec.sizeBytes) await target.resize(id, spec.sizeBytes);
      }),
    epoch: (copy, volumeId) =>
      withTarget(copy, volumeId, async (target) => (await target.record())?.epoch ?? 0),
    release: (copy, volumeId, confirm) =>
      withTarget(copy, volumeId, async (target, id) => {
        const record = await target.record();
        if (record === undefined) return;
        // Fences off a client that still believes to have the volume. Once only: an epoch that rose
        // with each attempt would pass for newer than the volume's.
        const isMarked = record.map[RELEASED] === true;
        await confirm(isMarked ? record.epoch - 1 : record.epoch);
        if (isMarked) await target.install(record.epoch, record.map);
        else await target.install(record.epoch + 1, { [RELEASED]: true });
        await target.release(id);
      }),
  };
}
