// The wrapped data key as targets store it with each epoch. Without it the data is lost, so the
// targets keep it even if the map was restored from a backup that was made before the first mount.
import type { MapEncryption } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/volume-access.ts";
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";
import { isRecord } from "#workloads/core/rawstor/ost/index.ts";

/** Undefined if the document is that of a plain volume. The operator restores `secretRef`. */
export function storedEncryption({ encryption }: VolumeMapDocument): MapEncryption | undefined {
  if (!isRecord(encryption)) return undefined;
  const { wrappedKey } = encryption;
  const { cipher } = NEW_ENCRYPTION;
  return typeof wrappedKey === "string" ? { cipher, wrappedKey } : { cipher };
}

/** `known`, completed with the key that the targets' documents have. */
export function withStoredKey(
  known: MapEncryption | undefined,
  documents: readonly VolumeMapDocument[],
): MapEncryption | undefined {
  if (known?.wrappedKey !== undefined) return known;
  const stored = documents.map(storedEncryption).find((one) => one?.wrappedKey !== undefined);
  return stored === undefined ? known : { ...known, ...stored };
}
