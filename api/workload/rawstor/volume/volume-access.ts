// Changes of a RawstorMap that concern how clients use the volume: its data key, its limits and its
// export. `changeMap` of volume-map.ts applies them.
import type {
  EncryptionSecretRef,
  MapEncryption,
  MapExport,
  MapQos,
  RawstorMapSpec,
} from "../../../rawstor/v1alpha1/index.ts";

/** The encryption of a new volume, whose first client adds the key. */
export const NEW_ENCRYPTION: MapEncryption = { cipher: "Aes256Xts" };

/** The entry of a Secret that has the passphrase, unless `secretRef.key` names another. */
export const DEFAULT_SECRET_ENTRY = "key";

/** The lowest healing rate. At this rate, a rebuild still copies a piece each second. */
export const HEALING_BYTES_PER_SECOND_MIN = 1 << 20;

/**
 * The operator's changes of access. An absent value removes the field. An export that keeps its
 * account keeps its Secret.
 */
export type AccessChange =
  | { readonly kind: "secret"; readonly secretRef?: EncryptionSecretRef }
  | { readonly kind: "qos"; readonly qos?: MapQos }
  | { readonly kind: "healing"; readonly bytesPerSecond?: number }
  | { readonly kind: "export"; readonly export?: Pick<MapExport, "account" | "secret"> };

/**
 * Stores the wrapped data key. The holder of the lease makes this change before its first write.
 */
export interface KeyChange {
  readonly kind: "key";
  readonly holder: string;
  readonly wrappedKey: string;
}

/** Applies `change` to the map; undefined if the map stays unchanged. */
export function changeAccess(
  spec: RawstorMapSpec,
  change: AccessChange,
): RawstorMapSpec | undefined {
  if (change.kind === "secret") return withSecretRef(spec, change.secretRef);
  if (change.kind === "qos") {
    const { qos: before, ...rest } = spec;
    const { qos } = change;
    if (before?.iops === qos?.iops && before?.bytesPerSecond === qos?.bytesPerSecond) {
      return undefined;
    }
    return qos === undefined ? rest : { ...rest, qos };
  }
  if (change.kind === "healing") {
    const { healingBytesPerSecond: before, ...rest } = spec;
    const { bytesPerSecond } = change;
    if (before === bytesPerSecond) return undefined;
    return bytesPerSecond === undefined ? rest : { ...rest, healingBytesPerSecond: bytesPerSecond };
  }
  const { export: before, ...rest } = spec;
  const { account, secret = before?.secret } = change.export ?? {};
  if (before?.account === account && before?.secret === secret) return undefined;
  return change.export === undefined ? rest : { ...rest, export: { ...before, ...change.export } };
}

function withSecretRef(
  spec: RawstorMapSpec,
  secretRef: EncryptionSecretRef | undefined,
): RawstorMapSpec | undefined {
  if (spec.encryption === undefined) return undefined;
  // Drop the old Secret's namespace. The operator records that of the new Secret separately.
  const { secretRef: before, secretNamespace: _, ...rest } = spec.encryption;
  if (before?.name === secretRef?.name && before?.key === secretRef?.key) return undefined;
  return { ...spec, encryption: secretRef === undefined ? rest : { ...rest, secretRef } };
}

/**
 * The map with this data key and a new epoch, with which the targets store the key. Undefined if
 * the map has a key already: the data key is never replaced, because the data depends on it.
 */
export function withKey(spec: RawstorMapSpec, wrappedKey: string): RawstorMapSpec | undefined {
  if (spec.encryption?.wrappedKey !== undefined) return undefined;
  const encryption = { ...(spec.encryption ?? NEW_ENCRYPTION), wrappedKey };
  return { ...spec, epoch: spec.epoch + 1, encryption };
}
