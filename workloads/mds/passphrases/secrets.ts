// Finds and reads the Secret of an encrypted volume. mds has no right to read Secrets: the owner of
// one grants that for the time of a change.
import { isUtf8 } from "node:buffer";

import { getTextEncoding } from "@bufbuild/protobuf/wire";
import { ApiException, CoreV1Api, type KubeConfig } from "@kubernetes/client-node";

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { isLaterStripe } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { SecretEntries } from "#workloads/rawstor/encryption/passphrases.ts";
import { entryOf, keyError } from "#workloads/rawstor/encryption/passphrases.ts";

import { sharedApiOf } from "../shared-connections.ts";

const READ_MS = 10_000;

/** The location of a passphrase. */
export interface SecretPlace {
  readonly namespace: string;
  readonly name: string;
  readonly entry: string;
}

/** Rejects with a message for the Secret's owner. */
export type ReadSecret = (place: SecretPlace) => Promise<SecretEntries>;

/**
 * Returns the location of the passphrase, or undefined if the map holds no key or its Secret is not
 * recorded.
 */
export function secretPlaceOf({ metadata, spec }: RawstorMap): SecretPlace | undefined {
  const { encryption, volume } = spec;
  if (encryption?.secretRef === undefined || isLaterStripe(spec)) return undefined;
  const home = volume?.namespace ?? metadata.annotations?.[ANNOTATIONS.adoptableBy];
  const namespace = encryption.secretNamespace ?? home;
  if (namespace === undefined) return undefined;
  return { namespace, name: encryption.secretRef.name, entry: entryOf(encryption) };
}

/**
 * Whether the map might be using the Secret although {@link secretPlaceOf} does not say so. The
 * namespace of a Secret is a guess until the operator has recorded it from a PersistentVolume. An
 * incomplete clone has none yet, and a map from `reconstruct` or an earlier release may lack the
 * record.
 */
export function mayUseSecret({ spec }: RawstorMap, { name, entry }: SecretPlace): boolean {
  const { encryption, source } = spec;
  if (encryption === undefined || encryption.secretNamespace !== undefined) return false;
  if (isLaterStripe(spec) || (encryption.wrappedKey ?? source) === undefined) return false;
  return (encryption.secretRef?.name ?? name) === name && entryOf(encryption) === entry;
}

/** Reads Secrets from the API server. */
export function secretsOf(cluster: KubeConfig): ReadSecret {
  const api = sharedApiOf(cluster, CoreV1Api, READ_MS);
  return async ({ namespace, name, entry }) => {
    const secret = `Secret ${namespace}/${name}`;
    const { data = {} } = await api
      .readNamespacedSecret({ namespace, name })
      .catch((cause: unknown) => {
        // The text of such an error may quote the answer, so none of it is passed on.
        const code = cause instanceof ApiException ? cause.code : undefined;
        if (code === 404) throw keyError(`there is no ${secret}`);
        if (code !== 403) throw keyError(`the Kubernetes API did not answer with ${secret}`);
        throw keyError(`mds may not read ${secret}: let the ServiceAccount rawstor-mds get it`);
      });
    const values = Object.entries(data).map(
      ([key, text]) => [key, Buffer.from(text, "base64")] as const,
    );
    // The kubelet can pass only text to a node's driver, which decodes it as a protobuf string.
    if (values.some(([key, bytes]) => key === entry && !isUtf8(bytes))) {
      throw keyError(`entry "${entry}" of ${secret} is not UTF-8 text`);
    }
    const text = getTextEncoding();
    return Object.fromEntries(values.map(([key, bytes]) => [key, text.decodeUtf8(bytes)]));
  };
}
