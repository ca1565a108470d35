// The changes of maps that give an encrypted volume another passphrase. The data key stays, and mds
// wraps it anew. Each wrapping has a generation, by which the newest one wins wherever two meet: in
// the map, on the targets, and after a restore of etcd. `changeMap` of volume-map.ts applies these
// changes (docs/design/volumes.md).
import type {
  MapEncryption,
  MapPassphraseChange,
  RawstorMapSpec,
} from "../../../rawstor/v1alpha1/index.ts";
import type { MapOutcome } from "./map-outcome.ts";
import { usesFeature, withFeature } from "./volume-features.ts";

/** Suffix of the Secret entry that holds the previous passphrase. */
export const PREVIOUS_SUFFIX = ".previous";

const MESSAGE_LENGTH_MAX = 1024;

/** A wrapped data key and the generation of its wrapping. */
export type Wrapping = Pick<MapEncryption, "wrappedKey" | "keyGeneration">;

/** The operator's requests about the passphrase. Without `id`, the request is withdrawn. */
export type PassphraseRequest =
  | { readonly kind: "request-passphrase"; readonly id?: string }
  | { readonly kind: "secret-namespace"; readonly namespace: string };

/** A change of the passphrase state. mds makes all changes other than requests. */
export type PassphraseChange =
  | PassphraseRequest
  /** Refused while the holder of the lease is too old to pass the key on to the targets. */
  | ({ readonly kind: "rewrap" } & Required<Wrapping>)
  /** Does nothing once the request is done, or has been replaced. */
  | ({ readonly kind: "report-passphrase" } & Required<MapPassphraseChange>);

/** Applies a passphrase change to a map. */
export function changePassphrase(spec: RawstorMapSpec, change: PassphraseChange): MapOutcome {
  const { passphraseChange: request, ...rest } = spec;
  const { encryption } = spec;
  if (encryption === undefined) return { kind: "same" };
  switch (change.kind) {
    case "request-passphrase": {
      const { id } = change;
      if (id === request?.id) return { kind: "same" };
      return changed(id === undefined ? rest : { ...rest, passphraseChange: { id } });
    }
    case "secret-namespace":
      if (encryption.secretNamespace === change.namespace) return { kind: "same" };
      return changed({ ...spec, encryption: { ...encryption, secretNamespace: change.namespace } });
    case "rewrap": {
      const next = withNewerWrapping(spec, change);
      return next === spec ? { kind: "same" } : withFeature(next, "rewrapped-key");
    }
    case "report-passphrase": {
      const { id, done } = change;
      const message = change.message.slice(0, MESSAGE_LENGTH_MAX);
      const isOver = request?.id !== id || request.done === true;
      if (isOver || request.message === message) return { kind: "same" };
      return changed({ ...rest, passphraseChange: done ? { id, done, message } : { id, message } });
    }
  }
}

/** Whether two wrappings hold the same data key, which their last field identifies. */
export function isSameDataKey(one: Wrapping, other: Wrapping): boolean {
  const checkOf = ({ wrappedKey }: Wrapping) => wrappedKey?.split(".").at(-1);
  return one.wrappedKey !== undefined && checkOf(one) === checkOf(other);
}

/** Whether `candidate` replaces `known`. Another data key never does: the data depends on it. */
export function isNewerWrapping(
  candidate: Wrapping | undefined,
  known: Wrapping | undefined,
): boolean {
  if (candidate?.wrappedKey === undefined) return false;
  if (known?.wrappedKey === undefined) return true;
  const isLater = (candidate.keyGeneration ?? 0) > (known.keyGeneration ?? 0);
  return isLater && isSameDataKey(candidate, known);
}

/**
 * The map with this wrapping if it is newer, or else `spec` itself. From generation 1 on the map
 * names a feature, because an older client would store the key without its generation.
 */
export function withNewerWrapping(spec: RawstorMapSpec, key: Wrapping | undefined): RawstorMapSpec {
  if (key?.wrappedKey === undefined || !isNewerWrapping(key, spec.encryption)) return spec;
  const { wrappedKey, keyGeneration = 0 } = key;
  const encryption = { ...spec.encryption, cipher: "Aes256Xts", wrappedKey } as const;
  if (keyGeneration === 0) return { ...spec, encryption };
  const added = usesFeature(spec, "rewrapped-key") ? [] : ["rewrapped-key"];
  const features = [...(spec.features ?? []), ...added];
  return { ...spec, features, encryption: { ...encryption, keyGeneration } };
}

function changed(spec: RawstorMapSpec): MapOutcome {
  return { kind: "changed", spec };
}
