// The wrapped data key as targets store it with each epoch. Without it the data is lost, so the
// targets keep it even if the map was restored from a backup that was made before the first mount.
import type { MapEncryption } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/volume-access.ts";
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";
import { isRecord } from "#workloads/core/rawstor/ost/index.ts";

/** Undefined if the document is that of a plain volume. */
export function storedEncryption({ encryption }: VolumeMapDocument): MapEncryption | undefined {
  if (!isRecord(encryption)) return undefined;
  const { wrappedKey, secretRef } = encryption;
  const { name, key } = isRecord(secretRef) ? secretRef : {};
  const entry = typeof key === "string" ? { key } : {};
  return {
    cipher: NEW_ENCRYPTION.cipher,
    ...(typeof wrappedKey === "string" ? { wrappedKey } : {}),
    ...(typeof name === "string" ? { secretRef: { name, ...entry } } : {}),
  };
}

/** `known`, completed with the key that the targets' documents have. */
export function withStoredKey(
  known: MapEncryption | undefined,
  documents: readonly VolumeMapDocument[],
): MapEncryption | undefined {
  if (known?.wrappedKey !== undefined) return known;
  const stored = documents.map(storedEncryption).find((one) => one?.wrappedKey !== undefined);
  return stored === undefined ? known : { ...stored, ...known };
}
