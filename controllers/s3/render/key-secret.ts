// The Secret of an S3Key. Pods take it with envFrom, and an OdgmBackup as its secretRef.
import type { Secret } from "kubernetes-types/core/v1.js";

import { utf8Encode } from "#api/base/index.ts";
import { ANNOTATIONS, LABELS, MANAGED_BY, sha256Hex } from "#api/meta/index.ts";
import type { S3Key } from "#api/rawstor/v1alpha1/index.ts";
import { S3_REGION, s3KeyEntries } from "#api/workload/s3.ts";
import type { Rendered } from "#controllers/objects/index.ts";

import type { Stored } from "../plan/model.ts";
import { accessKeyIdOf, storeEndpoint } from "../plan/model.ts";

/** The Secret, with a digest by which its metadata alone shows whether it is up to date. */
export function renderKeySecret(key: Stored<S3Key>, secretAccessKey: string): Rendered<Secret> {
  const { name, namespace = "", uid } = key.metadata;
  const stringData = {
    [s3KeyEntries.accessKeyId]: accessKeyIdOf(uid),
    [s3KeyEntries.secretAccessKey]: secretAccessKey,
    [s3KeyEntries.endpoint]: storeEndpoint(key.spec.store),
    [s3KeyEntries.region]: S3_REGION,
    [s3KeyEntries.defaultRegion]: S3_REGION,
  };
  const digest = sha256Hex(utf8Encode(JSON.stringify(stringData))).slice(0, 16);
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name,
      namespace,
      labels: { [LABELS.managedBy]: MANAGED_BY.rawstor },
      annotations: { [ANNOTATIONS.s3KeyDigest]: digest },
      ownerReferences: [
        { apiVersion: key.apiVersion, kind: key.kind, name, uid, controller: true },
      ],
    },
    stringData,
  };
}
