// The Secret of an S3Key. Pods take it with envFrom, and an OdgmBackup as its secretRef.
import type { Secret } from "kubernetes-types/core/v1.js";

import { LABELS, MANAGED_BY } from "#api/meta/index.ts";
import type { S3Key, S3Tls } from "#api/rawstor/v1alpha1/index.ts";
import { S3_REGION, s3KeyEntries } from "#api/workload/s3/s3.ts";
import { present, type Rendered } from "#controllers/objects/index.ts";

import { accessKeyIdOf, httpsEndpoint, storeEndpoint, type Stored } from "../plan/model.ts";

/** The Secret. config/optional/s3/secret-policy.yaml admits it by its owner. */
export function renderKeySecret(
  key: Stored<S3Key>,
  secretAccessKey: string,
  tls?: S3Tls,
): Rendered<Secret> {
  const { name, namespace = "", uid } = key.metadata;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name,
      namespace,
      labels: { [LABELS.managedBy]: MANAGED_BY.rawstor },
      ownerReferences: [
        { apiVersion: key.apiVersion, kind: key.kind, name, uid, controller: true },
      ],
    },
    stringData: present({
      [s3KeyEntries.accessKeyId]: accessKeyIdOf(uid),
      [s3KeyEntries.secretAccessKey]: secretAccessKey,
      [s3KeyEntries.endpoint]: storeEndpoint(key.spec.store, tls),
      [s3KeyEntries.httpsEndpoint]: tls && httpsEndpoint(key.spec.store),
      [s3KeyEntries.region]: S3_REGION,
      [s3KeyEntries.defaultRegion]: S3_REGION,
    }),
  };
}
