// The admin API of an S3 gateway: JSON over HTTPS with mutual TLS. Any gateway of a store answers
// for all of them, and every call is idempotent.
//
//   GET    /v1/gateway                 200 S3GatewayReport at once, about this gateway alone
//   GET    /v1/status                  200 S3StoreReport, also while the index is empty or down
//   POST   /v1/initialize              204; 409 if the index is empty although segments exist
//   POST   /v1/recover                 S3RecoveryRequest -> 204 at once. Begins to fill an empty
//                                      index from its journal, unless a gateway is doing that
//   PUT    /v1/backups                 S3BackupRecord -> 204
//   GET    /v1/buckets/NAME            200 S3BucketReport, 404. ?damagePage=N chooses that page
//   PUT    /v1/buckets/NAME            S3BucketSettings -> 204; 409 if it has another owner
//   DELETE /v1/buckets/NAME?owner=NS   204, also if it is absent; 409 if it has another owner
//   GET    /v1/keys                    200 S3KeyList
//   GET    /v1/keys/ID                 200 S3KeyReport, 404
//   PUT    /v1/keys/ID                 S3KeySettings -> 204
//   DELETE /v1/keys/ID                 204, also if it is absent
//
// An error has the body S3AdminError. Calls that need the index answer 503 while it is empty or
// down, never 404. Deleting a bucket deletes its objects.
import type { S3DamagedObject, S3Versioning } from "../../rawstor/v1alpha1/index.ts";

import type { S3JournalReport, S3RecoveryReport } from "./s3-journal.ts";

/** The paths. A bucket's name or an access key id follows `buckets` or `keys` after a slash. */
export const s3AdminPaths = {
  gateway: "/v1/gateway",
  status: "/v1/status",
  initialize: "/v1/initialize",
  recover: "/v1/recover",
  backups: "/v1/backups",
  buckets: "/v1/buckets",
  keys: "/v1/keys",
} as const;

/** Body of every answer with a status of 400 or above. */
export interface S3AdminError {
  readonly message: string;
}

/** The state of one gateway. */
export interface S3GatewayReport {
  /** Why it is not ready; absent if it is. */
  readonly problem?: S3GatewayProblem;
}

/**
 * Index: the index does not answer this gateway. Passphrase: it lacks the store's passphrase.
 * Targets: it reaches no target, although another gateway does.
 */
export interface S3GatewayProblem {
  readonly cause: "Index" | "Passphrase" | "Targets";
  readonly message: string;
}

/** The state of a store. Times are milliseconds since the epoch. */
export interface S3StoreReport {
  /** Empty: the index answers but has no store marker, and the gateway writes nothing to it. */
  readonly index: "Ready" | "Empty" | "Unavailable";
  /** Why the index is unavailable. */
  readonly message?: string;
  /** Why some gateway cannot store data now, such as no room for a segment; absent if all can. */
  readonly writeProblem?: string;
  /** The last recorded state of the index's backups; absent if none was recorded. */
  readonly backups?: S3BackupRecord;
  /** The sweeper's last complete scan; absent before the first. */
  readonly scan?: S3ScanReport;
  /** Objects of all buckets that cannot be read; absent if none is known. */
  readonly damagedObjects?: number;
  /** Those of the damaged objects whose cause is Unavailable; absent if none is known. */
  readonly unavailableObjects?: number;
  /** The buckets that have public prefixes; absent if none has. */
  readonly publicBuckets?: readonly { readonly name: string; readonly owner: string }[];
  /** Present while the index is Ready, unless the gateway is of a release without a journal. */
  readonly journal?: S3JournalReport;
  /** Present only while the index is Empty. */
  readonly recovery?: S3RecoveryReport;
  /** Present if the gateway was started with a request to change the passphrase. */
  readonly passphraseChange?: S3PassphraseReport;
  /** Present if the gateway serves with keys that the passphrase's Secret no longer gives. */
  readonly isSecretWrong?: true;
}

/** The state of a change of the passphrase. */
export interface S3PassphraseReport {
  /** The value of `spec.passphraseChange`. */
  readonly id: string;
  /** Why the previous passphrase must be kept; absent if it may be discarded. */
  readonly pending?: string;
}

/** The result of a scan of the whole index. */
export interface S3ScanReport extends S3Usage {
  readonly finishedMs: number;
  /** Segments that the index records, and the sum of their sizes. */
  readonly segments: number;
  readonly segmentBytes: number;
  /** Volumes of this store that the index does not record. They are never deleted. */
  readonly unknownSegments: number;
  /** Segments that objects refer to and that have no volume, as after restoring an older backup. */
  readonly missingSegments: number;
}

/** Objects and the sum of their sizes. */
export interface S3Usage {
  readonly objects: number;
  readonly bytes: number;
}

/** The facts about backups of the index that the sweeper needs before it deletes a segment. */
export interface S3BackupRecord {
  /** Whether the index has backups. */
  readonly required: boolean;
  /** When the last good backup began. */
  readonly lastGoodStartMs?: number;
}

/** A rule of CORS, as S3 defines it. */
export interface S3CorsSettings {
  readonly allowedOrigins: readonly string[];
  readonly allowedMethods: readonly string[];
  readonly allowedHeaders: readonly string[];
  readonly exposeHeaders: readonly string[];
  readonly maxAgeSeconds?: number;
}

/** The settings of a bucket, which the operator writes. */
export interface S3BucketSettings {
  /** The namespace that owns the name. */
  readonly owner: string;
  readonly cors: readonly S3CorsSettings[];
  readonly quotaBytes?: number;
  readonly expiryDays?: number;
  /** If it is absent, the bucket keeps the state that it has. */
  readonly versioning?: S3Versioning;
  readonly noncurrentExpiryDays?: number;
  readonly publicPrefixes?: readonly string[];
}

/** A recorded bucket. */
export interface S3BucketReport {
  /** A random id that is generated when the bucket is created, and never reused. */
  readonly id: string;
  /** The settings exactly as the last PUT stored them. */
  readonly settings: S3BucketSettings;
  /** Absent if the bucket has never had versioning. */
  readonly versioning?: S3Versioning;
  /** The bucket's usage at the last scan; absent before the first. */
  readonly usage?: S3Usage;
  /** The old versions and delete markers at that scan; absent if there were none. */
  readonly noncurrent?: S3Usage;
  /** When the scan that counted `usage` began. */
  readonly scannedMs?: number;
  /** Absent if no object is known to be unreadable. */
  readonly damage?: S3DamageReport;
}

/** One page of a bucket's unreadable objects. Pages count from 1. */
export interface S3DamageReport {
  readonly objects: number;
  /** Those of the objects whose cause is Unavailable; absent if an older gateway made the list. */
  readonly unavailable?: number;
  readonly checkedMs: number;
  readonly page: number;
  readonly pages: number;
  readonly items: readonly S3DamagedObject[];
}

/** A key's access to one bucket. It does not apply to a later bucket of the same name. */
export interface S3Grant {
  readonly bucket: string;
  readonly bucketId: string;
  readonly access: "Read" | "ReadWrite";
}

/** The settings of a key, which the operator writes. */
export interface S3KeySettings {
  /** The namespace of the S3Key. */
  readonly owner: string;
  readonly grants: readonly S3Grant[];
  readonly protectVersions?: boolean;
}

/** A recorded key. */
export interface S3KeyReport {
  /** The settings exactly as the last PUT stored them. */
  readonly settings: S3KeySettings;
  /** Derived from the master key; the index does not hold it. */
  readonly secretAccessKey: string;
}

/** All recorded keys. */
export interface S3KeyList {
  readonly accessKeyIds: readonly string[];
}
