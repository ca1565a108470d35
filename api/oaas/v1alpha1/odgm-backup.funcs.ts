// The identities of the kinds OdgmBackup and OdgmRestore, and the defaults of their fields.

import { OAAS_GROUP, type KindId } from "../../meta/index.ts";

/** Group, version and names of the kind OdgmBackup. */
export const ODGM_BACKUP = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "OdgmBackup",
  plural: "odgmbackups",
  namespaced: true,
} as const satisfies KindId;

/** Group, version and names of the kind OdgmRestore. */
export const ODGM_RESTORE = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "OdgmRestore",
  plural: "odgmrestores",
  namespaced: true,
} as const satisfies KindId;

/** Number of successful backups that are kept if `keep` is not set. */
export const DEFAULT_BACKUPS_KEPT = 7;

/** Default region of a bucket. */
export const DEFAULT_S3_REGION = "us-east-1";

/** Deadline of a run if `job.deadlineSeconds` is not set. */
export const DEFAULT_BACKUP_DEADLINE_SECONDS = 86_400;

/** Key of a CA bundle where `caRef.key` is not set. */
export const DEFAULT_S3_CA_KEY = "ca.crt";
