// S3Store: gateways that serve buckets from segments on the targets, and the index of their keys.

import type {
  DnsLabel,
  DnsName,
  Int32,
  Int64,
  KubeResource,
  LabelSelector,
  LocalObjectReference,
  Quantity,
  ResourceRequirements,
  StatusBase,
  Time,
} from "../../meta/index.ts";
import type {
  BackupHistoryName,
  BackupTarget,
  SurvivedFailure,
} from "../../oaas/v1alpha1/index.ts";

import type { EncryptionSecretRef, FailureDomain } from "./policy.ts";

/**
 * An S3 service on the cluster's targets. It runs in the namespace rawstor-s3, which also holds the
 * Secrets and claims that it names. Deleting it keeps all data for a later store of the same name.
 *
 * @crd {
 *   group: "rawstor.io",
 *   version: "v1alpha1",
 *   plural: "s3stores",
 *   singular: "s3store",
 *   categories: ["rawstor"],
 *   scope: "Cluster",
 * }
 * @printcolumns [
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Gateways", type: "integer", jsonPath: ".status.readyReplicas"},
 *   {name: "Segments", type: "integer", jsonPath: ".status.segments.total"},
 *   {name: "Redundant", condition: "Redundant"},
 *   {name: "Recoverable", condition: "Recoverable"},
 *   {name: "Backup", condition: "BackedUp", field: "reason", priority: 1},
 *   {name: "Objects", type: "integer", jsonPath: ".status.usage.objects", priority: 1},
 *   {name: "Size", type: "string", jsonPath: ".status.usage.size", priority: 1},
 *   {name: "Endpoint", type: "string", jsonPath: ".status.endpoint", priority: 1},
 *   {name: "Index-Survives", type: "string", jsonPath: ".status.indexSurvives"},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @x-kubernetes-validations [
 *   {
 *     rule: "self.metadata.name.matches('^[a-z]([-a-z0-9]{0,30}[a-z0-9])?$')",
 *     message: "metadata.name: use at most 32 lower-case letters, digits and hyphens, starting \
 *       with a letter; it names a Service",
 *   },
 * ]
 * @immutable [
 *   {
 *     field: "spec.policy.encryption.secretRef.name", default: "", once: "status.endpoint",
 *     mend: "copy the objects into a new store",
 *   },
 *   {
 *     field: "spec.policy.encryption.secretRef.key", default: "key", once: "status.endpoint",
 *     mend: "copy the objects into a new store",
 *   },
 * ]
 */
export interface S3Store extends KubeResource<S3StoreSpec, S3StoreStatus> {
  readonly apiVersion: "rawstor.io/v1alpha1";
  readonly kind: "S3Store";
}

/** Gateways, storage policy and index of a store. */
export interface S3StoreSpec {
  /**
   * Namespaces whose S3Buckets and S3Keys are served. Taking one out revokes its keys and keeps its
   * buckets. Default: all namespaces.
   *
   * @maxItems 1024
   * @x-kubernetes-list-type set
   */
  readonly allowedNamespaces?: readonly DnsLabel[];
  /**
   * Lets S3Buckets serve their publicPrefixes without a signature. A change restarts the gateways
   * one by one. Default false.
   */
  readonly allowPublicReads?: boolean;
  /**
   * Gateway pods. Default 2.
   *
   * @minimum 1
   * @maximum 32
   */
  readonly replicas?: Int32;
  /** CPU and memory of each gateway. Default: requests of 100m and 256Mi, and a limit of 1Gi. */
  readonly resources?: ResourceRequirements;
  /** Serves HTTPS, on port 8443. Default: only HTTP, on port 8080. */
  readonly tls?: S3Tls;
  /**
   * A request to BUCKET.DOMAIN is virtual-hosted. Default: only path-style requests.
   *
   * @maxItems 8
   * @x-kubernetes-list-type set
   */
  readonly domains?: readonly DnsName[];
  /** How new segments are stored. A change leaves existing segments as they are. */
  readonly policy?: SegmentPolicy;
  /**
   * Any label, such as a date. Each new value restarts the gateways one by one, and changes the
   * passphrase of policy.encryption: from the entry key.previous to the entry key, or likewise for
   * the entry that secretRef names. The condition PassphraseChanged reports it. Default: no change.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly passphraseChange?: string;
  /**
   * Least time for which an unused segment is kept. A download that takes longer can fail if its
   * object is deleted or moved. Default 3600.
   *
   * @minimum 60
   * @maximum 2592000
   */
  readonly reclaimDelaySeconds?: Int32;
  /** The index, which holds the names and places of all objects. */
  readonly index?: S3Index;
}

/** The certificate that gateways present to S3 clients. */
export interface S3Tls {
  /** Secret with tls.crt and tls.key. */
  readonly secretRef: LocalObjectReference;
  /**
   * Closes the plain port, and makes AWS_ENDPOINT_URL in the Secrets of keys the HTTPS endpoint.
   * The certificate must then cover STORE.rawstor-s3.svc. Default false.
   */
  readonly only?: boolean;
}

/** The part of a volume's policy that applies to segments. */
export interface SegmentPolicy {
  /** Copies of each segment. */
  readonly redundancy?: SegmentRedundancy;
  /** Domain that no two copies share. Default Host. */
  readonly failureDomain?: FailureDomain;
  /** Targets that may be used, by their labels. Default: all. */
  readonly selector?: LabelSelector;
  /** Compression of each chunk. Default None. */
  readonly compression?: "None" | "Zstd";
  /**
   * Encryption of each chunk with AES-256-GCM. Immutable once status.endpoint is set. Default:
   * none.
   */
  readonly encryption?: SegmentEncryption;
}

/**
 * Copies of each segment.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.minCopies) || self.minCopies <= (has(self.copies) ? self.copies : 3)",
 *     message: "minCopies must not be above copies (default 3)",
 *     fieldPath: ".minCopies",
 *   },
 * ]
 */
export interface SegmentRedundancy {
  /**
   * Copies; 1 means no redundancy. Default 3.
   *
   * @minimum 1
   * @maximum 8
   */
  readonly copies?: Int32;
  /**
   * Fewest current copies with which a segment takes writes. Default: 1 of at most 2, else 2.
   *
   * @minimum 1
   * @maximum 8
   */
  readonly minCopies?: Int32;
}

/** Encryption by the gateways. */
export interface SegmentEncryption {
  /** Secret with the passphrase. Objects are unreadable without it; see passphraseChange. */
  readonly secretRef: EncryptionSecretRef;
}

/**
 * The index: an OdgmCollection with three Raft replicas.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.restore) || has(self.restore.source) || has(self.backup) || \
 *       (has(self.restore.from) ? self.restore.from == 'Journal' : \
 *       !has(self.restore.at) && !has(self.restore.history))",
 *     message: "a restore from a backup needs restore.source, or backup",
 *     fieldPath: ".restore",
 *   },
 *   {
 *     rule: "!has(self.restore) || !has(self.restore.from) || self.restore.from == 'Backup' || \
 *       !(has(self.restore.source) || has(self.restore.at) || has(self.restore.history))",
 *     message: "source, at and history select a backup: remove them, or set from: Backup",
 *     fieldPath: ".restore.from",
 *   },
 *   {
 *     rule: "!has(self.restore) || !has(self.restore.journal) || (has(self.restore.from) ? \
 *       self.restore.from == 'Journal' : !has(self.restore.source) && !has(self.backup))",
 *     message: "journal needs from: Journal",
 *     fieldPath: ".restore.journal",
 *   },
 * ]
 */
export interface S3Index {
  /**
   * StorageClass of its claims. It can change until a claim is bound. Default: that of other
   * OdgmCollections.
   */
  readonly storageClassName?: DnsName;
  /**
   * Minimum size of each claim: three times the index, at least 16Mi. Larger claims are kept.
   * Default 10Gi.
   */
  readonly size?: Quantity;
  /**
   * Hard: a replica waits rather than share a domain while another has none. Soft: replicas may
   * share a domain, and Redundant accepts that. Default: Hard, unless the cluster has fewer than
   * three nodes or replicas already share one.
   */
  readonly spread?: "Hard" | "Soft";
  /**
   * Node label of the failure domains over which the replicas are spread, such as
   * topology.kubernetes.io/zone. They also spread over nodes. Default kubernetes.io/hostname.
   *
   * @maxLength 317
   * @pattern ^([a-z0-9][-a-z0-9.]{0,252}/)?[A-Za-z0-9][-A-Za-z0-9_.]{0,62}$
   */
  readonly spreadBy?: string;
  /** CPU and memory of each replica. Default: requests of 100m and 512Mi, and a limit of 2Gi. */
  readonly resources?: ResourceRequirements;
  /** Backups of the index, in addition to its journal on the targets. Default: none. */
  readonly backup?: S3IndexBackup;
  /**
   * Fills an empty index from its journal or a backup. It leaves any other index as it is, and
   * the condition Restored says so. Remove it when the store is Ready.
   */
  readonly restore?: S3IndexRestore;
}

/** Scheduled backups of the index. An unused segment is deleted only after the next good one. */
export interface S3IndexBackup {
  /** Where they are written. It must not be in this store. Default folder: STORE-index. */
  readonly target: BackupTarget;
  /**
   * Five fields of cron in UTC, or a macro as in OdgmBackup. Default: hourly.
   *
   * @pattern ^((\S+ ){4}\S+|@(yearly|annually|monthly|weekly|daily|midnight|hourly))$
   * @maxLength 128
   */
  readonly schedule?: string;
  /**
   * Good backups that are kept. Default 7.
   *
   * @minimum 1
   * @maximum 1000
   */
  readonly keep?: Int32;
}

/** Where a lost index comes from. */
export type S3RestoreOrigin = "Journal" | "Backup";

/** Which journal or backup of the index to restore. */
export interface S3IndexRestore {
  /**
   * Journal loses the last seconds. Backup loses all changes since the backup, and stops the
   * gateways meanwhile. Default: Journal, but Backup if `source`, `at` or `history` is set, or if
   * the store has `index.backup` and no journal.
   */
  readonly from?: S3RestoreOrigin;
  /**
   * Id of the journal. Needed if the disks hold several; the condition Stalled lists them.
   *
   * @pattern ^[0-9a-f]{8}$
   * @maxLength 8
   */
  readonly journal?: string;
  /** Where the backups are. Default: `backup.target`. */
  readonly source?: BackupTarget;
  /**
   * The newest backup that was begun by then. An older backup than the newest can name segments
   * that no longer exist. Default: the newest.
   */
  readonly at?: Time;
  /** Needed if the folder has several histories; the condition Stalled lists them. */
  readonly history?: BackupHistoryName;
}

/**
 * Observed state. Conditions: Ready, DataReady, Redundant, Recoverable, BackedUp, Restored,
 * PassphraseChanged.
 */
export interface S3StoreStatus extends StatusBase {
  /**
   * Address of the gateways inside the cluster. It is set once they have served the index.
   *
   * @maxLength 256
   */
  readonly endpoint?: string;
  /** Gateways that are ready. */
  readonly readyReplicas?: Int32;
  /** The largest failure that the index would survive now; absent if that is not known. */
  readonly indexSurvives?: SurvivedFailure;
  /** The store's volumes. */
  readonly segments?: SegmentCounts;
  /** Objects of all buckets at the last scan. */
  readonly usage?: S3UsageStatus;
  /** Objects that cannot be read; absent if none is known. Their S3Buckets name them. */
  readonly damagedObjects?: Int64;
  /** When the last complete scan of the index ended. */
  readonly lastScanAt?: Time;
  /** When the last good backup of the index began. */
  readonly lastBackupAt?: Time;
  /** The recovery from the journal that has filled the index, if one has. */
  readonly recovered?: S3RecoveredStatus;
}

/** The result of a recovery from the journal. */
export interface S3RecoveredStatus {
  /** The index has every change that was acknowledged before this time. */
  readonly reachedAt: Time;
  /** When the recovery ended. */
  readonly finishedAt: Time;
  /**
   * Why later changes that the disks may hold were left out.
   *
   * @maxLength 1024
   */
  readonly warning?: string;
}

/** Segments by state. */
export interface SegmentCounts {
  /** All segments, including the gateways' spares. */
  readonly total: Int32;
  /** Sum of their sizes, one copy each. */
  readonly bytes: Int64;
  /** The part of `bytes` that is not sealed: being filled, spare, or reserved for compaction. */
  readonly openBytes?: Int64;
  /** Segments that lack a copy. */
  readonly degraded?: Int32;
  /** Segments of which no current copy answers, although one may return. */
  readonly unreachable?: Int32;
  /** Segments whose RawstorVolume is Lost. */
  readonly lost?: Int32;
  /** Segments that the index did not record at the last scan. They are never deleted. */
  readonly unknown?: Int32;
  /** Segments that objects referred to at the last scan, and that do not exist. */
  readonly missing?: Int32;
}

/** Stored objects. */
export interface S3UsageStatus {
  /** Their number. */
  readonly objects: Int64;
  /** Sum of their sizes. */
  readonly bytes: Int64;
  /**
   * That sum, rounded down, such as 1.5Gi.
   *
   * @maxLength 16
   */
  readonly size?: string;
}
