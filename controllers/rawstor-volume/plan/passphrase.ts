// Passes a request to change the passphrase on to mds, through the volume's first map. Pure.
import type { SecretReference } from "kubernetes-types/core/v1.js";

import type { RawstorMapSpec, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import type { PassphraseRequest } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import { isLaterStripe } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { present } from "#controllers/objects/index.ts";

/**
 * The changes that one map of the volume needs. The Secret's namespace comes from the
 * PersistentVolume, which tenants cannot edit. It is recorded without a request too, because a
 * request covers all volumes of the Secret.
 */
export function passphraseChanges(
  volume: RawstorVolume,
  stageSecrets: readonly SecretReference[],
  spec: RawstorMapSpec,
): readonly PassphraseRequest[] {
  const { encryption, passphraseChange } = spec;
  if (encryption === undefined || isLaterStripe(spec)) return [];
  const changes: PassphraseRequest[] = [];
  const named = stageSecrets.filter(({ name }) => name === encryption.secretRef?.name);
  const namespace = named[0]?.namespace;
  const isRecorded = named.some((one) => one.namespace === encryption.secretNamespace);
  if (namespace !== undefined && !isRecorded) {
    changes.push({ kind: "secret-namespace", namespace });
  }
  const id = volume.spec.passphraseChange;
  if (id !== passphraseChange?.id) changes.push({ kind: "request-passphrase", ...present({ id }) });
  return changes;
}
