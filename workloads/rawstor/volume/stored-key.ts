// The wrapped data key as targets store it with each epoch. Without it the data is lost, so the
// targets keep it even if the map was restored from a backup that was made before the first mount,
// or before a change of the passphrase.
import { isRecord } from "#api/base/index.ts";
import type { MapEncryption } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import { isNewerWrapping } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";

/** The encryption settings in a stored map; undefined for a plain volume. */
export function storedEncryption({ encryption }: VolumeMapDocument): MapEncryption | undefined {
  if (!isRecord(encryption)) return undefined;
  const { wrappedKey, keyGeneration, secretRef } = encryption;
  const { name, key } = isRecord(secretRef) ? secretRef : {};
  const entry = typeof key === "string" ? { key } : {};
  return {
    cipher: NEW_ENCRYPTION.cipher,
    ...(typeof wrappedKey === "string" ? { wrappedKey } : {}),
    ...(typeof keyGeneration === "number" ? { keyGeneration } : {}),
    ...(typeof name === "string" ? { secretRef: { name, ...entry } } : {}),
  };
}

/** Returns `known` with the newest wrapped key that it or one of the targets' documents has. */
export function withStoredKey(
  known: MapEncryption | undefined,
  documents: readonly VolumeMapDocument[],
): MapEncryption | undefined {
  let newest = known;
  for (const stored of documents.map(storedEncryption)) {
    if (stored === undefined || !isNewerWrapping(stored, newest)) continue;
    const { secretRef: _, ...wrapping } = stored;
    newest = { ...stored, ...newest, ...wrapping };
  }
  return newest;
}
