// The Secrets with which data pods sign the URLs of files. The operator never reads them.
import type { Volume, VolumeMount } from "kubernetes-types/core/v1.js";

import { S3_ENV, S3_SESSION_TOKEN_ENV } from "#api/workload/oaas/programs/backup.ts";
import { fileStoreOf } from "#api/workload/oaas/classes/files.ts";
import { ODGM_PATHS } from "#api/workload/oaas/programs/odgm.ts";

import type { ObservedCollection } from "../plan/observed.ts";

const KEYS = [...Object.values(S3_ENV), S3_SESSION_TOKEN_ENV];

/** The names of the Secrets that these classes need, sorted and each once. */
export function fileSecretsOf(collections: readonly ObservedCollection[]): readonly string[] {
  const stores = collections.flatMap(({ spec }) => fileStoreOf(spec.resolvedClass) ?? []);
  return [...new Set(stores.map(({ secretRef }) => secretRef.name))].toSorted();
}

/** The volumes of the Secrets. They are optional, so a missing Secret does not stop the pods. */
export function renderFileVolumes(secrets: readonly string[]): readonly Volume[] {
  const items = KEYS.map((key) => ({ key, path: key }));
  return secrets.map((secretName, at) => ({
    name: `files-${at}`,
    secret: { secretName, items, optional: true },
  }));
}

/** One folder for each Secret, with its name. */
export function renderFileMounts(secrets: readonly string[]): readonly VolumeMount[] {
  return secrets.map((secret, at) => ({
    name: `files-${at}`,
    mountPath: `${ODGM_PATHS.fileSecrets}/${secret}`,
    readOnly: true,
  }));
}
