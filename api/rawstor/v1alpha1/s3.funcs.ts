// The identities of the kinds S3Store, S3Bucket and S3Key, and the defaults of their fields.

import { conditions, RAWSTOR_GROUP, REASONS, type KindId } from "../../meta/index.ts";

import type { RawstorVolume } from "./rawstor-volume.ts";

/** Group, version and names of the kind S3Store. */
export const S3_STORE = {
  group: RAWSTOR_GROUP,
  version: "v1alpha1",
  kind: "S3Store",
  plural: "s3stores",
  namespaced: false,
} as const satisfies KindId;

/** Group, version and names of the kind S3Bucket. */
export const S3_BUCKET = {
  group: RAWSTOR_GROUP,
  version: "v1alpha1",
  kind: "S3Bucket",
  plural: "s3buckets",
  namespaced: true,
} as const satisfies KindId;

/** Group, version and names of the kind S3Key. */
export const S3_KEY = {
  group: RAWSTOR_GROUP,
  version: "v1alpha1",
  kind: "S3Key",
  plural: "s3keys",
  namespaced: true,
} as const satisfies KindId;

/** The defaults of an S3Store's fields. */
export const S3_STORE_DEFAULTS = {
  replicas: 2,
  resources: { limits: { memory: "1Gi" }, requests: { cpu: "100m", memory: "256Mi" } },
  copies: 3,
  passphraseKey: "key",
  reclaimDelaySeconds: 3_600,
  indexSize: "10Gi",
  indexResources: { limits: { memory: "2Gi" }, requests: { cpu: "100m", memory: "512Mi" } },
  backupSchedule: "@hourly",
} as const;

/** Whether the volume of a segment has had copies, and no current one is available now. */
export function isSegmentUnavailable({ status }: RawstorVolume): boolean {
  const ready = status?.conditions?.find(({ type }) => type === conditions.READY);
  return (status?.redundancy?.lost ?? 0) > 0 || ready?.reason === REASONS.Lost;
}
