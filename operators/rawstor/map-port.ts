import { PlatformError } from "#api/base/index.ts";
import { ANNOTATIONS, FIELD_MANAGERS, LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { RAWSTOR_MAP, type RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { isImmutable } from "#api/workload/rawstor/volume/immutable-volume.ts";
import type { MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { changeMap, MAP_FINALIZER } from "#api/workload/rawstor/volume/volume-map.ts";
import { isPaused, PAUSED_MESSAGE } from "#api/workload/rawstor/volume/volume-pause.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { segmentMarksOf } from "#api/workload/s3/s3-marks.ts";
import { mapIdOf } from "#controllers/rawstor-volume/persistent-volumes.ts";
import type { CreateExportKey } from "#controllers/rawstor-volume/plan/export-model.ts";
import type { VolumeCall } from "#controllers/rawstor-volume/plan/plan.ts";
import type { VolumePort } from "#controllers/rawstor-volume/port.ts";
import {
  defineKind,
  isAlreadyExists,
  isStatus,
  KINDS,
  type Client,
  type Live,
} from "#controllers/runtime/index.ts";

import { createExportKey } from "./export-key.ts";

const MAPS = defineKind<RawstorMap>(RAWSTOR_MAP);
const fieldManager = FIELD_MANAGERS.rawstorVolume;
/** The number of compare-and-swap attempts. After that the pass fails and is retried later. */
const ATTEMPTS = 5;
/** A map remembers several names, because Git may take a rename back. */
const FORMER_NAMES_MAX = 8;

/** The error for a change that the map does not allow. */
class MapRefusedError extends PlatformError {
  override readonly name = "MapRefusedError";
  override readonly code = "MAP_REFUSED";
}

/** The map's metadata after a change. Disowning records the former owner in the same write. */
function metadataAfter({ metadata, spec }: Live<RawstorMap>, change: MapChange): Live["metadata"] {
  if (change.kind !== "disown" || spec.volume === undefined) return metadata;
  const earlier = metadata.annotations?.[ANNOTATIONS.formerName]?.split(",") ?? [];
  const names = [...new Set([spec.volume.name, ...earlier])].slice(0, FORMER_NAMES_MAX);
  const annotations = {
    ...metadata.annotations,
    [ANNOTATIONS.adoptableBy]: spec.volume.namespace,
    [ANNOTATIONS.formerName]: names.join(","),
  };
  const marks = segmentMarksOf(spec);
  if (marks === undefined) return { ...metadata, annotations };
  const labels = { ...metadata.labels, ...marks.labels };
  return { ...metadata, labels, annotations: { ...annotations, ...marks.annotations } };
}

/** A deleted volume gets no new snapshot, because mds may already be releasing its objects. */
function assertReadable(map: Live<RawstorMap> | undefined, snapshotId: string): void {
  const isListed = map !== undefined && snapshotOf(map.spec, snapshotId) !== undefined;
  if (isListed || (map !== undefined && map.metadata.deletionTimestamp === undefined)) return;
  throw new MapRefusedError("spec.source: that volume has been deleted");
}

/**
 * The RawstorVolume controller's port to its maps. mds changes them too, so every change is applied
 * to the current map and stored by compare-and-swap.
 */
export class OperatorVolumePort implements VolumePort {
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  async change(call: VolumeCall, signal: AbortSignal): Promise<void> {
    switch (call.kind) {
      case "create-map":
        return this.#create(call, signal);
      case "change-map":
        return this.#update(call.id, call.change, signal);
      case "create-export-key":
        return this.#addExportKey(call, signal);
      case "delete-map":
        return this.#delete(call, signal);
    }
  }

  async #delete(
    { id, ownerUid }: Extract<VolumeCall, { kind: "delete-map" }>,
    signal: AbortSignal,
  ): Promise<void> {
    const key = { namespace: "", name: id };
    const map = await this.#client.get(MAPS, key, { signal });
    if (map === undefined) return;
    if (isPaused(map)) throw new MapRefusedError(PAUSED_MESSAGE);
    if (ownerUid === undefined) {
      await this.#client.delete(MAPS, key, { signal });
      return;
    }
    // The deletion is final, so it does not rely on the caches from which it was planned.
    if (map.spec.volume?.uid !== ownerUid) throw new MapRefusedError("its map has been retained");
    const volumes = isImmutable(map.spec)
      ? []
      : await this.#client.list(KINDS.PersistentVolume, { signal });
    const user = volumes.find((volume) => mapIdOf(volume) === id)?.metadata.name;
    if (user !== undefined) throw new MapRefusedError(`PersistentVolume ${user} names its map`);
    const { resourceVersion } = map.metadata;
    await this.#client.delete(MAPS, key, { resourceVersion, signal });
  }

  async #addExportKey(call: CreateExportKey, signal: AbortSignal): Promise<void> {
    const { id, prefix, account } = call;
    // Read from the API server, because the cache may not show the key that an earlier pass
    // recorded.
    const map = await this.#client.get(MAPS, { namespace: "", name: id }, { signal });
    if (map === undefined || map.spec.export?.secret?.startsWith(prefix) === true) return;
    const secret = await createExportKey(this.#client, call, signal);
    const recorded = { account: `${account.namespace}/${account.name}`, secret };
    await this.#update(id, { kind: "export", export: recorded }, signal);
  }

  async #create(
    { id, spec }: Extract<VolumeCall, { kind: "create-map" }>,
    signal: AbortSignal,
  ): Promise<void> {
    const labels = { [LABELS.managedBy]: MANAGED_BY.rawstor };
    const metadata = { name: id, labels, finalizers: [MAP_FINALIZER] };
    const map = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorMap", metadata, spec };
    try {
      await this.#client.create(MAPS, map, { fieldManager, signal });
    } catch (cause: unknown) {
      // The map already exists: an earlier response was lost, or the caches are behind.
      if (!isAlreadyExists(cause)) throw cause;
    }
  }

  async #update(id: string, change: MapChange, signal: AbortSignal): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const map = await this.#client.get(MAPS, { namespace: "", name: id }, { signal });
      if (change.kind === "add-reader") assertReadable(map, change.id);
      if (map === undefined) return;
      const outcome = changeMap(map.spec, change);
      if (outcome.kind === "same") return;
      if (isPaused(map)) throw new MapRefusedError(PAUSED_MESSAGE);
      if (outcome.kind === "refused") throw new MapRefusedError(outcome.message);
      const next = { ...map, metadata: metadataAfter(map, change), spec: outcome.spec };
      try {
        await this.#client.replace(MAPS, next, { fieldManager, signal });
        return;
      } catch (cause: unknown) {
        if (!isStatus(cause, 409) || attempt === ATTEMPTS) throw cause;
      }
    }
  }
}
