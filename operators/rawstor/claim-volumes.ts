// Creates the RawstorVolume of a Bound claim again after it was deleted, from its retained map, so
// that the claim keeps its status and can grow.
import { errorMessage } from "#api/base/index.ts";
import { FIELD_MANAGERS, REASONS } from "#api/meta/index.ts";
import type { RawstorMapSpec, RawstorVolumeSpec } from "#api/rawstor/v1alpha1/index.ts";
import { CHUNK_SIZES, chunkSizeBytes } from "#api/rawstor/v1alpha1/index.ts";
import { claimVolumeMetadata, parseVolumeHandle } from "#api/workload/rawstor/claim-volume.ts";
import { stripeIdsOf, volumeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { canonicalQuantity } from "#controllers/objects/index.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { bindingsOf, PERSISTENT_VOLUMES } from "#controllers/rawstor-volume/persistent-volumes.ts";
import type { Manager, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { isStatus, keyText } from "#controllers/runtime/index.ts";

import { addSweeper, isWatched, type Sweep, type SweepParts } from "./sweeper.ts";

const RETRY_MS = 10_000;
const KIB = 1024;
/**
 * The placeholder for a map that names no Secret. The kubelet uses the PersistentVolume's anyway.
 */
const UNKNOWN_SECRET = { name: "node-stage-secret" };

interface Missing {
  readonly key: ObjectKey;
  readonly claim: string;
  readonly spec: RawstorVolumeSpec;
}

/** Recreates the missing RawstorVolumes of bound claims while this replica leads. */
export function restoreClaimVolumes(manager: Manager, parts: SweepParts): void {
  const view = manager.view([{ kind: MAP }, { kind: VOLUME }, PERSISTENT_VOLUMES]);
  const begin = (): Sweep => {
    let retryAtMs = new Map<string, number>();
    return async (signal) => {
      const next = new Map<string, number>();
      for (const missing of missingVolumes(view.reader, parts)) {
        const text = keyText(missing.key);
        const atMs = retryAtMs.get(text) ?? 0;
        const nowMs = parts.clock.nowMs();
        if (atMs <= nowMs) await restore(manager, missing, parts, signal);
        next.set(text, atMs <= nowMs ? nowMs + RETRY_MS : atMs);
      }
      retryAtMs = next;
      return Math.min(...next.values());
    };
  };
  addSweeper(manager, { name: "claim-volumes", view, begin }, parts);
}

function missingVolumes(reader: Reader, parts: SweepParts): readonly Missing[] {
  return bindingsOf(reader).flatMap(({ mapId, handle, claim, isBound, isProvisioned }) => {
    const name = parseVolumeHandle(handle)?.name;
    if (name === undefined || !isBound || !isProvisioned) return [];
    const key = { namespace: claim.namespace, name };
    if (!isWatched(parts, key.namespace) || reader.get(VOLUME, key) !== undefined) return [];
    const map = reader.get(MAP, { namespace: "", name: mapId });
    if (map === undefined || map.metadata.deletionTimestamp !== undefined) return [];
    if (map.spec.volume !== undefined) return [];
    const stripes = stripeIdsOf(mapId, map.spec).map((id) =>
      reader.get(MAP, { namespace: "", name: id }),
    );
    const sizes = stripes.flatMap((one) => one?.spec.growToBytes ?? one?.spec.sizeBytes ?? []);
    // Without the map of a stripe, the size of the volume is unknown.
    if (sizes.length < stripes.length) return [];
    const sizeBytes = volumeBytesOf(map.spec.stripe, sizes);
    return { key, claim: claim.name, spec: specOf(mapId, map.spec, sizeBytes) };
  });
}

function specOf(volumeId: string, map: RawstorMapSpec, sizeBytes: number): RawstorVolumeSpec {
  const { copies, minCopies, failureDomain, locality } = map.policy;
  const { selector, stripe, encryption, qos, healingBytesPerSecond } = map;
  const chunkSize = CHUNK_SIZES.find((one) => chunkSizeBytes(one) === stripe?.chunkBytes);
  return {
    size: canonicalQuantity(`${sizeBytes / KIB}Ki`),
    volumeId,
    policy: {
      ...(stripe === undefined || chunkSize === undefined
        ? {}
        : { chunkSize, distribution: { targets: stripe.count } }),
      redundancy: { copies, minCopies },
      failureDomain,
      ...(locality === undefined ? {} : { locality }),
      ...(encryption === undefined
        ? {}
        : { encryption: { secretRef: encryption.secretRef ?? UNKNOWN_SECRET } }),
      ...(selector === undefined ? {} : { selector }),
    },
    ...(qos === undefined ? {} : { qos }),
    ...(healingBytesPerSecond === undefined ? {} : { healingBytesPerSecond }),
    deletionPolicy: "Retain",
  };
}

async function restore(
  manager: Manager,
  { key, claim, spec }: Missing,
  { log }: SweepParts,
  signal: AbortSignal,
): Promise<void> {
  const metadata = { ...key, ...claimVolumeMetadata(claim) };
  const volume = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume", metadata, spec };
  try {
    const fieldManager = FIELD_MANAGERS.rawstorVolume;
    const regarding = await manager.client.create(VOLUME, volume, { fieldManager, signal });
    const note =
      `claim ${claim} is bound to this volume, so it was created again with its data; ` +
      "to remove the volume, delete the claim";
    const reason = REASONS.Restored;
    manager.recordEvent({ regarding, type: "Warning", reason, action: "Restore", note });
  } catch (cause: unknown) {
    if (isStatus(cause, 409) || signal.aborted) return;
    // This is expected while the namespace is being deleted, which will remove the claim too.
    const level = isStatus(cause, 403) || isStatus(cause, 404) ? "info" : "warn";
    const fields = { volume: keyText(key), error: errorMessage(cause) };
    log[level]("the RawstorVolume of a bound claim was not restored", fields);
  }
}
