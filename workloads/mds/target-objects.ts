// Creates and deletes the objects that hold replicas on storage targets. It uses the volume
// protocol, so only clients with the volume's key can access those objects.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { CREATION_FEATURES } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";
import type {
  ObjectId,
  VolumeMapDocument,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import { parseObjectId, RELEASED, WITH_LAYERS } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { connectWith } from "#workloads/rawstor/volume/open-volume.ts";

import type { TargetObjects } from "./ports.ts";
import { clientEpochOf } from "./witnesses.ts";

/**
 * All mds instances use this client name on targets, so that one can retry another's allocation.
 */
const CLIENT = "mds";

/** Implements {@link TargetObjects} over TCP. `keyOf` returns the access key of a volume. */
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
        // An older mds may have begun with another document, which the target would not replace.
        const begun = await target.record();
        await target.install(1, begun?.epoch === 1 ? begun.map : firstDocumentOf(spec));
        const existing = await target.open(id);
        if (existing === undefined) await target.allocate(id, spec.sizeBytes);
        else if (existing.sizeBytes < spec.sizeBytes) await target.resize(id, spec.sizeBytes);
      }),
    epoch: (copy, volumeId) =>
      withTarget(copy, volumeId, async (target) => (await target.record())?.epoch ?? 0),
    layers: (copy, volumeId) =>
      withTarget(copy, volumeId, async (target, id) => {
        const layers = (await target.layers?.list(id)) ?? [];
        return layers.filter(({ state }) => state === "complete").map(({ name }) => name);
      }),
    release: (copy, volumeId, confirm) =>
      withTarget(copy, volumeId, async (target, id) => {
        const record = await target.record();
        if (record === undefined) return;
        // Raise the epoch to fence any client that still uses this replica. Raise it only on the
        // first attempt: an epoch that grew with each retry would make the volume map look
        // outdated.
        const isMarked = record.map[RELEASED] === true;
        await confirm(clientEpochOf(record));
        const hasLayers = record.objects.some(({ layers }) => layers !== undefined);
        const mark = { [RELEASED]: true, ...(hasLayers ? { [WITH_LAYERS]: true } : {}) };
        if (isMarked) await target.install(record.epoch, record.map);
        else await target.install(record.epoch + 1, mark);
        await target.release(id);
      }),
  };
}

/**
 * The document that a target stores with epoch 1, so that a volume that was never opened can be
 * reconstructed. A retry must send the same document, so it has only fields that are fixed when the
 * map is created.
 */
function firstDocumentOf(spec: RawstorMapSpec): VolumeMapDocument {
  const { stripe, encryption, source } = spec;
  const features = CREATION_FEATURES.filter((name) => usesFeature(spec, name));
  return {
    ...(features.length === 0 ? {} : { features }),
    ...(stripe === undefined ? {} : { stripe }),
    ...(encryption === undefined ? {} : { encryption: { cipher: encryption.cipher } }),
    ...(source === undefined ? {} : { source }),
  };
}
